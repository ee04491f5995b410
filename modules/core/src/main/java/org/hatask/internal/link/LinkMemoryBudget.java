package org.hatask.internal.link;

import org.hatask.internal.execute.pool.FairShares;
import org.hatask.internal.link.protocol.Handshake;

/**
 * Limits the memory that this node uses for its peers, the other nodes that it is connected to: partly received frames,
 * calls that have no response yet, and unsent frames. Each peer can reserve only a part of the budget, so a peer that
 * floods this node cannot block the other peers. Thread-safe.
 */
final class LinkMemoryBudget {

    private final FairShares reservedKibibytes;

    /**
     * Creates a budget.
     *
     * @param maxBytesPerPeer the limit for one peer while no other peer uses memory; all peers together can use twice as much
     */
    LinkMemoryBudget(long maxBytesPerPeer) {
        this.reservedKibibytes = new FairShares(toKibibytes(maxBytesPerPeer));
    }

    /** Returns the account of a peer. All links of one node share an account. */
    PeerAccount account(Handshake.PeerId peer) {
        return new PeerAccount(peer.nodeId());
    }

    private static int toKibibytes(long bytes) {
        return (int) Math.min(bytes / 1024 + 1, Integer.MAX_VALUE);
    }

    /** The memory that is reserved for one peer. */
    final class PeerAccount {

        private final String peer;

        private PeerAccount(String peer) {
            this.peer = peer;
        }

        /** Reserves memory if the budget allows, and returns whether it did. The caller must {@linkplain #release release} the memory. */
        boolean tryReserve(long bytes) {
            return reservedKibibytes.tryAcquire(peer, toKibibytes(bytes));
        }

        /** Reserves memory even if the budget is exhausted. */
        void forceReserve(long bytes) {
            reservedKibibytes.forceAcquire(peer, toKibibytes(bytes));
        }

        void release(long bytes) {
            reservedKibibytes.release(peer, toKibibytes(bytes));
        }
    }
}

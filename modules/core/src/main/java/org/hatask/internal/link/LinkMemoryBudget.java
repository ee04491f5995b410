package org.hatask.internal.link;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.execute.pool.FairShares;
import org.hatask.internal.link.protocol.Handshake;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that this node uses for its peers, the other nodes that it is connected to: partly received frames,
 * calls that have no response yet, and unsent responses. Each peer can reserve only a part of the budget, so a peer that
 * floods this node cannot block the other peers. Thread-safe.
 *
 * <p>Calls that fill the budget may all wait for their nested calls. So each depth of nested calls has an <em>extra share</em>,
 * which takes at least one call. The shares shrink with the depth, and add up to less than two thirds of the budget.
 */
final class LinkMemoryBudget {

    private final FairShares reservedKibibytes;
    private final Map<Integer, FairShares> extraSharesByDepth = new ConcurrentHashMap<>();
    private final long maxBytesPerPeer;

    /** Reserved memory, which must be released once. */
    interface Reservation {
        void release();
    }

    /**
     * Creates a budget.
     *
     * @param maxBytesPerPeer the limit for one peer while no other peer uses memory; all peers together can use twice as much
     */
    LinkMemoryBudget(long maxBytesPerPeer) {
        this.maxBytesPerPeer = maxBytesPerPeer;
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

        /**
         * Reserves memory, or returns null if the budget is exhausted.
         *
         * @param depth the depth of a nested call, and otherwise 0
         */
        @Nullable
        Reservation tryReserve(long bytes, int depth) {
            int size = toKibibytes(bytes);
            if (reservedKibibytes.tryAcquire(peer, size)) {
                return () -> reservedKibibytes.release(peer, size);
            }
            if (depth == 0) {
                return null;
            }
            int share = toKibibytes(maxBytesPerPeer / (depth + 1) / (depth + 1));
            FairShares extra = extraSharesByDepth.computeIfAbsent(depth, _ -> new FairShares(share));
            int charged = Math.min(size, share);
            return extra.tryAcquire(peer, charged) ? () -> extra.release(peer, charged) : null;
        }

        /** Reserves memory even if the budget is exhausted. */
        Reservation forceReserve(long bytes) {
            reservedKibibytes.forceAcquire(peer, toKibibytes(bytes));
            return () -> reservedKibibytes.release(peer, toKibibytes(bytes));
        }
    }
}

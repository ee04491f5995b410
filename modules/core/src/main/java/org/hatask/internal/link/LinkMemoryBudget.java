package org.hatask.internal.link;

import org.hatask.internal.execute.FairShares;

/**
 * Bytes that this node keeps for its peers: large frames that are still coming, calls until they are answered, and all that waits to
 * be sent. What a peer wants to add beyond its share is refused, so that whoever sends all it can leaves room for the others. Thread-safe.
 */
final class LinkMemoryBudget {

    private final FairShares kibibytes;

    /** @param most bytes of one peer while no other has any; all together have twice as much at most */
    LinkMemoryBudget(long most) {
        this.kibibytes = new FairShares(toKibibytes(most));
    }

    /** Part of a peer, whatever its links are. */
    PeerAccount account(Handshake.PeerId peer) {
        return new PeerAccount(peer.nodeId());
    }

    private static int toKibibytes(long bytes) {
        return (int) Math.min(bytes / 1024 + 1, Integer.MAX_VALUE);
    }

    /** What is kept for one peer. */
    final class PeerAccount {

        private final String peer;

        private PeerAccount(String peer) {
            this.peer = peer;
        }

        /** Whether there is room for so many more; they have to be {@linkplain #release given back}. */
        boolean tryReserve(long bytes) {
            return kibibytes.tryAcquire(peer, toKibibytes(bytes));
        }

        /** So many more are there, whether there is room for them or not. */
        void forceReserve(long bytes) {
            kibibytes.forceAcquire(peer, toKibibytes(bytes));
        }

        void release(long bytes) {
            kibibytes.release(peer, toKibibytes(bytes));
        }
    }
}

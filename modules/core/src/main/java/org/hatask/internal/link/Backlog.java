package org.hatask.internal.link;

import org.hatask.internal.execute.FairShares;

/**
 * Bytes that this node keeps for its peers: large frames that are still coming, calls until they are answered, and all that waits to
 * be sent. What a peer wants to add beyond its share is refused, so that whoever sends all it can leaves room for the others. Thread-safe.
 */
final class Backlog {

    private final FairShares kibibytes;

    /** @param most bytes of one peer while no other has any; all together have twice as much at most */
    Backlog(long most) {
        this.kibibytes = new FairShares(places(most));
    }

    /** Part of a peer, whatever its links are. */
    Account of(Handshake.Peer peer) {
        return new Account(peer.nodeId());
    }

    private static int places(long bytes) {
        return (int) Math.min(bytes / 1024 + 1, Integer.MAX_VALUE);
    }

    /** What is kept for one peer. */
    final class Account {

        private final String peer;

        private Account(String peer) {
            this.peer = peer;
        }

        /** Whether there is room for so many more; they have to be {@linkplain #giveBack given back}. */
        boolean take(long bytes) {
            return kibibytes.tryAcquire(peer, places(bytes));
        }

        /** So many more are there, whether there is room for them or not. */
        void add(long bytes) {
            kibibytes.forceAcquire(peer, places(bytes));
        }

        void giveBack(long bytes) {
            kibibytes.release(peer, places(bytes));
        }
    }
}

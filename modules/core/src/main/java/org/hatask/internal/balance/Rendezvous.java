package org.hatask.internal.balance;

/**
 * Rendezvous hashing (Thaler and Ravishankar 1998): each node gets a score from its id and a key, and the node with the
 * highest score owns the key. The scores of different nodes are independent, and are the same on every JVM.
 */
public final class Rendezvous {

    private Rendezvous() {}

    /** Returns the FNV-1a hash of the characters, mixed for use in {@link #score}. */
    public static long hash(String text) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
        }
        return mix(hash);
    }

    /** Returns the node's score for a key. Scores are uniformly distributed over all {@code long} values. */
    public static long score(long keyHash, String node) {
        return mix(keyHash ^ mix(hash(node)));
    }

    /** The finalizer of SplitMix64: every bit of the input changes half of the bits of the output. */
    private static long mix(long bits) {
        long mixed = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }
}

package org.hatask.internal.durable;

import java.math.BigInteger;
import java.security.SecureRandom;

/**
 * Creates the ids of durable tasks, by counting from a random number of 76 bits. Ascending ids are neighbours in an index, and order the
 * tasks with equal times. An id has 15 characters, because a longer one would enlarge each index entry in PostgreSQL. Thread-safe.
 */
final class TaskIds {

    private static final int RANDOM_BITS = 76;

    /** The leading bit gives all ids the same length. */
    private BigInteger last = new BigInteger(RANDOM_BITS, new SecureRandom()).setBit(RANDOM_BITS);

    synchronized String next() {
        last = last.add(BigInteger.ONE);
        return last.toString(Character.MAX_RADIX);
    }
}

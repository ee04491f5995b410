package org.hatask.internal.dispatch;

import java.math.BigInteger;
import java.security.SecureRandom;

/**
 * Creates the ids of tasks and batches. The ids start at a random number of 76 bits, and ascend in random steps of 40 bits. Thread-safe.
 *
 * <p>Ascending ids are neighbours in an index, and order the tasks with equal times. The steps are random, because applications give ids
 * to their users, who must not be able to compute the id of another user's task. No clock is involved.
 *
 * <p>An id has 15 characters, because a longer one would enlarge each index entry in PostgreSQL. After more than 10^11 ids, a process has
 * used up these numbers. It then starts again behind a {@code z}, so its ids still ascend as text.
 */
public final class TaskIds {

    private static final int START_BITS = 76;
    private static final int STEP_BITS = 40;

    /** The lowest number with 15 digits. */
    private static final BigInteger MIN = new BigInteger("100000000000000", Character.MAX_RADIX);

    /** The lowest number that starts with {@code z}. */
    private static final BigInteger END = new BigInteger("z00000000000000", Character.MAX_RADIX);

    private final SecureRandom random = new SecureRandom();
    private String prefix = "";
    private BigInteger last;

    public TaskIds() {
        last = randomStart();
    }

    TaskIds(BigInteger start) {
        last = start;
    }

    /** Returns an id that is greater than all earlier ids of this instance. */
    public String next() {
        // The random bits and the digits take most of the time, so they are computed outside the lock.
        BigInteger step = new BigInteger(STEP_BITS, random).add(BigInteger.ONE);
        String ownPrefix;
        BigInteger number;
        synchronized (this) {
            last = last.add(step);
            if (last.compareTo(END) >= 0) {
                prefix += "z";
                last = randomStart();
            }
            ownPrefix = prefix;
            number = last;
        }
        return ownPrefix + number.toString(Character.MAX_RADIX);
    }

    private BigInteger randomStart() {
        return MIN.add(new BigInteger(START_BITS, random));
    }
}

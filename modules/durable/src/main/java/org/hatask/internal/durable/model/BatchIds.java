package org.hatask.internal.durable.model;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * Defines the ids of the tasks of a batch. The id alone makes a task a member of a batch, so a store needs no column and no index for
 * the membership: the children of a batch are a range of its primary key.
 *
 * <p>The id of a batch is {@value #PREFIX} and 24 hexadecimal digits. The id of a member appends a dot and ten characters. No other task
 * has an id with this prefix and {@value #MEMBER_ID_LENGTH} characters.
 */
public final class BatchIds {

    /** The start of the id of each batch and of each member. */
    public static final String PREFIX = "batch-";

    /** The length of the id of each member. */
    public static final int MEMBER_ID_LENGTH = 41;

    private static final int BATCH_ID_LENGTH = 30;
    private static final Pattern MEMBER = Pattern.compile(PREFIX + "[0-9a-f]{24}\\.[01t][0-9]{9}");

    private BatchIds() {}

    /**
     * Returns the id of a child. The order of the ids, compared character by character, is the order of the indexes.
     *
     * @param index 0 to 1,999,999,999
     */
    public static String child(String batchId, int index) {
        return batchId + "." + padded(index, 10);
    }

    /** Returns the id of the {@code then} task of this {@linkplain org.hatask.BatchResult#round round}, which sorts after all children. */
    public static String then(String batchId, int round) {
        return batchId + ".t" + padded(round, 9);
    }

    private static String padded(int number, int length) {
        String digits = Integer.toString(number);
        return "0".repeat(length - digits.length()) + digits;
    }

    /** Returns the id of the batch in which this task is a child or a {@code then} task. */
    public static Optional<String> batchOf(String taskId) {
        return taskId.startsWith(PREFIX) && MEMBER.matcher(taskId).matches()
                ? Optional.of(taskId.substring(0, BATCH_ID_LENGTH))
                : Optional.empty();
    }

    /** Returns the index of a child, or an empty value for any other task. */
    public static OptionalInt indexOf(String taskId) {
        return batchOf(taskId).isEmpty() || taskId.charAt(BATCH_ID_LENGTH + 1) == 't'
                ? OptionalInt.empty()
                : OptionalInt.of(Integer.parseInt(taskId.substring(BATCH_ID_LENGTH + 1)));
    }
}

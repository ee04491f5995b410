package org.hatask;

import java.time.Instant;

/**
 * Describes the last known master of one partition of a {@linkplain HaTask#group() group}.
 *
 * @param name the group and the number of the partition, for example {@code accounts/17}; the same as {@link TaskContext#partition()}
 * @param master the id of the node that owns the partition
 * @param epoch the epoch of that ownership
 * @param since the time of the assignment, by the clock of the assigning node; for display only
 * @param cause a human-readable reason for the assignment
 */
public record HaPartition(String name, String master, long epoch, Instant since, String cause) {}

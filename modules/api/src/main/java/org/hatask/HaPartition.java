package org.hatask;

import java.time.Instant;

/**
 * Who leads a part of a {@linkplain HaTask#group() group}, as last heard of. Immutable.
 *
 * @param name such as {@code accounts/17}, as in {@link TaskContext#partition()}
 * @param master id of the node
 * @param epoch in which it leads
 * @param since when that was decided, by the clock of the node that did; for display only
 * @param cause why, in words
 */
public record HaPartition(String name, String master, long epoch, Instant since, String cause) {}

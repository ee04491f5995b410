package org.hatask;

import java.util.Map;

/**
 * Reports that this node has become the master of partitions of {@linkplain HaTask#group() groups}. When the event arrives, tasks of
 * these partitions may already be running, and the node may already have lost the partitions again.
 *
 * @param epochs the new epoch by partition name, for example {@code accounts/17}
 * @param cause a human-readable reason for the change
 */
public record PartitionsGainedEvent(Map<String, Long> epochs, String cause) {}

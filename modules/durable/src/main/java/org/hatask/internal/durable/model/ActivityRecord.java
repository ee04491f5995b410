package org.hatask.internal.durable.model;

import java.time.Instant;

/**
 * Holds the figures of one node for one minute, such as the number of tasks that have succeeded. Only that node writes the record.
 *
 * @param minute the start of the minute
 * @param source identifies one run of the node, with at most 40 ASCII letters and digits
 * @param figures a text that only HA Task reads. The text contains task names and numbers, and no data of the application
 */
public record ActivityRecord(Instant minute, String source, String figures) {}

package org.hatask.internal.durable.model;

/**
 * Counts some children of a batch; see {@link TaskStore#countChildren}.
 *
 * @param open the children whose state {@linkplain org.hatask.TaskState#isOpen is open}
 * @param succeeded the children that are SUCCEEDED
 * @param cancelled the children that are CANCELLED
 * @param unresolved the children that are FAILED or PARKED and have an {@linkplain TaskRecord#failedAt unresolved failure}
 */
public record ChildCounts(int open, int succeeded, int cancelled, int unresolved) {}

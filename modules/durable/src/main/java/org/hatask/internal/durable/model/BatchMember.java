package org.hatask.internal.durable.model;

import org.jspecify.annotations.Nullable;

/**
 * Identifies the place of a task in a batch.
 *
 * @param index orders the children, and may have gaps; null for a {@code then} task
 * @param provisional whether the task is STAGED and may run only if its parent succeeds. False for a child of a committed transaction
 */
public record BatchMember(String batchId, @Nullable Integer index, boolean provisional) {}

package org.hatask.internal.failure;

/**
 * A task that has not ended within its timeout.
 *
 * @param task name of the task
 * @param taskId id of the execution
 * @param nodeId id of the node on which it runs
 * @param runningMillis since when
 */
public record OverdueTask(String task, String taskId, String nodeId, long runningMillis) {}

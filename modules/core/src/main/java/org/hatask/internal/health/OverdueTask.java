package org.hatask.internal.health;

/**
 * A task that has not finished within its timeout, or that {@linkplain HangingTasks hangs} on several nodes.
 *
 * @param task the name of the task
 * @param taskId the id of the execution
 * @param nodeId the id of the node on which the task runs
 * @param runningMillis the time since the attempt started
 */
public record OverdueTask(String task, String taskId, String nodeId, long runningMillis) {}

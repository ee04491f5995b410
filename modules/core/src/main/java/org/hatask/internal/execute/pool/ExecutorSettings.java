package org.hatask.internal.execute.pool;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * The limits of a {@code TaskExecutor}. A limit of threads applies to one task while no other task runs; see {@link FairShares}.
 *
 * @param threads the value of {@code ha.executor.threads}, at least 1; null if the property is not set
 * @param queueCapacity the value of {@code ha.executor.queue-capacity}, 0 or more; null if the property is not set
 * @param virtualThreads whether attempts {@linkplain ThreadChoice may run} on virtual threads
 */
public record ExecutorSettings(
        @Nullable Integer threads, @Nullable Integer queueCapacity, boolean virtualThreads) {

    /** As many as Tomcat has by default, so that a task is as concurrent as the controller that calls it. */
    private static final int REQUEST_THREADS = 200;

    /** Above Tomcat's default of 8,192 connections, which limits the requests that hold no platform thread. */
    private static final int LIGHT_ATTEMPTS = 10_000;

    private static final int DEFAULT_QUEUE_CAPACITY = 1000;

    /** As many as Spring Boot gives to {@code @Async}, but enough to use all processors. */
    private static final int FAN_OUT_THREADS = Math.max(8, Runtime.getRuntime().availableProcessors());

    private static final int DEFAULT_BUSY_THRESHOLD =
            Math.max(16, 8 * Runtime.getRuntime().availableProcessors());

    /**
     * Returns how many running attempts make this node busy. This is the limit for work that need not run here and now: durable tasks,
     * attempts that their callers have abandoned, and the calls that {@code local-first} keeps on this node.
     */
    public int busyThreshold() {
        return threads != null ? threads : DEFAULT_BUSY_THRESHOLD;
    }

    /**
     * Returns whether {@link #LIGHT_ATTEMPTS} of a task may be in progress, because they can wait without a platform thread. The attempts
     * of a task with {@code slots} or other {@linkplain #ownThreads own threads} wait in a queue. Unless {@code threads} is set, attempts
     * on virtual threads and those that return a future are light too.
     */
    public boolean isLight(TaskDefinition task) {
        return ownThreads(task) > 0
                || (threads == null && (virtualThreads || task.signature().async()));
    }

    /** Returns how many remote attempts of one task may run or wait. */
    public int remoteSlots(boolean light) {
        long running = light ? LIGHT_ATTEMPTS : Objects.requireNonNullElse(threads, platformThreads());
        return (int) Math.min(running + maxQueued(), Integer.MAX_VALUE);
    }

    /** Returns how many remote attempts of one task may wait for a thread. Further attempts are refused as busy. */
    public int maxQueued() {
        return Objects.requireNonNullElse(queueCapacity, DEFAULT_QUEUE_CAPACITY);
    }

    /** Returns how many remote attempts of this light task may wait for a thread. A fan-out of a {@code MASTER} task needs a long queue. */
    public int lightQueueLimit(TaskDefinition task) {
        return queueCapacity == null && ownThreads(task) > 0 ? Integer.MAX_VALUE : maxQueued();
    }

    /** Returns the size of the pool that the direct calls of the task have to themselves, or 0 if they use the shared pools. */
    public int ownThreads(TaskDefinition task) {
        int slots = task.flow().slots();
        return slots == 0 && task.direct().fansOut() && threads == null && !virtualThreads ? FAN_OUT_THREADS : slots;
    }

    /** Returns the slots that this node publishes, by task name. A caller sends only that many calls of a task, and keeps the others. */
    public Map<String, Integer> callSlots(Collection<TaskDefinition> tasks) {
        Map<String, Integer> slots = new HashMap<>();
        for (TaskDefinition task : tasks) {
            int own = ownThreads(task);
            int count = own == 0 && task.direct().fansOut() && threads != null ? threads : own;
            if (count > 0 && task.placement().takesAnyNode() && !task.isDurable()) {
                slots.put(task.name(), count);
            }
        }
        return slots;
    }

    int localThreads() {
        return threads == null && virtualThreads ? LIGHT_ATTEMPTS : platformThreads();
    }

    private int platformThreads() {
        return Math.max(busyThreshold(), REQUEST_THREADS);
    }

    public int remoteThreads() {
        return threads != null ? threads : localThreads();
    }
}

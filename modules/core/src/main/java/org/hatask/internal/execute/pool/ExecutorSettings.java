package org.hatask.internal.execute.pool;

/**
 * The limits of a {@code TaskExecutor}.
 *
 * @param threads how many remote attempts of one task run concurrently while no other task runs, at least 1.
 *     {@link TaskPools} derives the limits of local, nested and durable attempts from this value
 * @param queueCapacity how many more attempts of the task may wait, 0 or more; further attempts are refused as busy
 * @param virtualThreads whether attempts run on virtual threads, which requires Java 21
 */
public record ExecutorSettings(int threads, int queueCapacity, boolean virtualThreads) {}

package org.hatask.internal.execute;

/**
 * @param threads how many attempts of one task run for other nodes at the same time while there are no others, at least 1.
 *     {@link TaskThreads} derives the limits of local, nested and durable attempts from it
 * @param queueCapacity how many more of it may wait, 0 or more; beyond that they are refused as busy
 * @param virtualThreads whether attempts run on virtual threads, which needs Java 21
 */
public record ExecutorSettings(int threads, int queueCapacity, boolean virtualThreads) {}

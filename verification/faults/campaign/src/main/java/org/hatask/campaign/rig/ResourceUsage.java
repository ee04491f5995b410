package org.hatask.campaign.rig;

import java.util.Map;

/**
 * The resource usage of a process at one moment.
 *
 * @param heapBytes the heap in use after a full garbage collection
 * @param threads the number of threads, including the JVM's own
 * @param files the number of open file descriptors, including sockets
 * @param instances the number of live objects by class name
 */
public record ResourceUsage(long heapBytes, long threads, long files, Map<String, Long> instances) {}

package org.hatask.internal.durable.flow;

/** Identifies the waiting tasks of one name and priority: either those with a key, or those without. */
public record TaskQueue(String task, int priority, boolean keyed) {}

package org.hatask.internal.durable.flow;

/** Identifies the waiting tasks of one name, signature and priority: either those with a key, or those without. */
public record TaskQueue(String task, String signature, int priority, boolean keyed) {}

package org.hatask.internal.durable.model;

/** Holds the records of one task before and after a change. */
public record TaskChange(TaskRecord before, TaskRecord after) {}

package org.hatask;

/** Holds the context of the task that the current thread executes. */
final class TaskContextHolder {

    static final ThreadLocal<TaskContext> CURRENT = new ThreadLocal<>();

    private TaskContextHolder() {}
}

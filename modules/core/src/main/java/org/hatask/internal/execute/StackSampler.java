package org.hatask.internal.execute;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the stack of a late attempt for the log, at most once in ten seconds for each task. Reading a stack can pause all threads of the
 * JVM. In an overload, hundreds of attempts time out, and a pause for each would delay heartbeats and leases. Thread-safe.
 */
final class StackSampler {

    private static final long INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    private final Map<String, Long> lastSampleByTask = new HashMap<>();

    /** Returns the stack as the last sentence of a log message, or an empty string if no thread runs the method or no sample is due. */
    String describe(RunningAttempt attempt, long now) {
        Thread thread = attempt.thread();
        if (thread == null || !trySample(attempt.task(), now)) {
            return "";
        }
        return Stream.of(thread.getStackTrace())
                .map(frame -> System.lineSeparator() + "\tat " + frame)
                .collect(Collectors.joining("", ". The stack of its thread " + thread.getName() + " is:", ""));
    }

    private synchronized boolean trySample(String task, long now) {
        Long last = lastSampleByTask.get(task);
        if (last != null && now - last < INTERVAL_NANOS) {
            return false;
        }
        lastSampleByTask.put(task, now);
        return true;
    }
}

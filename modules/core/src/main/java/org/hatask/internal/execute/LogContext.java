package org.hatask.internal.execute;

import org.slf4j.MDC;

/** Puts the identifiers of an attempt into SLF4J's MDC, so that they appear in the task's log lines. */
final class LogContext {

    static final String NAME = "ha.task.name";
    static final String ID = "ha.task.id";
    static final String ATTEMPT = "ha.task.attempt";
    static final String EPOCH = "ha.epoch";

    private static final String FIRST = "1";

    private LogContext() {}

    /** Sets the entries; {@link ThreadState#clear} removes them after the attempt. */
    static void put(Attempt attempt) {
        MDC.put(NAME, attempt.task().name());
        MDC.put(ID, attempt.taskId());
        MDC.put(ATTEMPT, attempt.number() == 1 ? FIRST : Integer.toString(attempt.number()));
        if (attempt.epoch() != 0) {
            MDC.put(EPOCH, Long.toString(attempt.epoch()));
        }
    }
}

package org.hatask.internal.actuator;

import java.util.Locale;

/**
 * The sections of docs/operations.md that describe the remedy for a {@link HaReport.Concern}. Each name must match the
 * anchor of a heading.
 */
enum Runbook {
    NO_MASTER,
    GROUP_WITHOUT_MASTER,
    NO_NODE_FOR_TASKS,
    MISSING_LABEL,
    CALLS_WITHOUT_LINK,
    TASKS_NOT_SCHEDULED,
    DURABLE_STORE_SILENT,
    STORE_WENT_BACK,
    OLD_TRANSACTION,
    TASKS_FAILED,
    FAILED_AFTER_COMMIT,
    KEY_HALTED,
    BATCH_STUCK,
    DURABLE_TASKS_PAUSED,
    DURABLE_TASKS_WITHOUT_NODE,
    DURABLE_TASKS_WITHOUT_KEY,
    ROWS_QUARANTINED,
    COORDINATION_LOST,
    COORDINATION_PROBLEM,
    WORKER_OUTSIDE_THE_CLUSTER,
    NODE_GONE,
    NODE_UNREACHABLE,
    NODE_SICK,
    NODE_EXCLUDED,
    NODE_DRAINED,
    MANY_NODES_SICK,
    TASK_OVERDUE,
    LONG_RUN,
    COMPONENT_FAILED,
    COMPONENT_STUCK,
    COMPONENT_NOT_RUNNING,
    STANDBY_FAILED,
    ENGINE_FAILED;

    /** Returns the anchor of the heading, such as {@code no-master}. */
    String anchor() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

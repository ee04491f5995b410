package org.hatask.campaign.programs.history;

import java.util.Set;

/** Groups the concerns of the status by their runbooks in docs/operations.md. */
public final class Runbooks {

    public static final Set<String> FAILED_WORK = Set.of("tasks-failed", "key-halted");

    public static final Set<String> STANDSTILL = Set.of("tasks-stalled");

    /** The named node gets work only as the last resort. */
    public static final Set<String> AVOIDED_NODE = Set.of("node-sick", "node-unreachable", "node-drained");

    /** Programs that fail, hang or fill the slots, and clients that pause a task, can cause these concerns without any fault. */
    public static final Set<String> CAUSED_BY_PROGRAMS = Set.of(
            "tasks-failed",
            "key-halted",
            "durable-tasks-paused",
            "long-run",
            "task-failing",
            "task-not-stopping",
            "node-sick",
            "node-overloaded");

    /** No program and no fault gives a reason for these concerns. */
    public static final Set<String> WITHOUT_CAUSE = Set.of(
            "store-went-back",
            "failed-after-commit",
            "rows-quarantined",
            "batch-stuck",
            "durable-tasks-without-key",
            "tasks-not-scheduled",
            "engine-failed");

    private Runbooks() {}
}

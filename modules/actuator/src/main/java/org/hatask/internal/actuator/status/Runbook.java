package org.hatask.internal.actuator.status;

import java.util.List;
import java.util.Locale;

/**
 * The sections of docs/operations.md that describe the remedy for a {@link Finding}. Each name must match the anchor of a heading.
 * Causes for which an operator does the same thing share a section.
 */
public enum Runbook {
    NO_MASTER(Trait.FROM_STORES),
    TASK_FAILING(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    NO_NODE_FOR_TASKS(Trait.FROM_STORES),
    CALLS_WITHOUT_LINK,
    TASKS_NOT_SCHEDULED(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    DURABLE_STORE_SILENT,
    STORE_WENT_BACK,
    DATABASE_READ_ONLY(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    SEVERAL_WRITERS,
    OLD_TRANSACTION(Trait.FROM_STORES),
    TASKS_STALLED(Trait.HOLDS_UP_WORK),
    SCHEDULE_STALLED(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    TASKS_FAILED(Trait.FROM_STORES),
    FAILED_AFTER_COMMIT(Trait.OWN),
    KEY_HALTED(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    BATCH_STUCK(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    DURABLE_TASKS_PAUSED(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    DURABLE_TASKS_WITHOUT_NODE(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    DURABLE_TASKS_WITHOUT_KEY(Trait.HOLDS_UP_WORK),
    ROWS_QUARANTINED(Trait.HOLDS_UP_WORK, Trait.FROM_STORES),
    COORDINATION_LOST(Trait.OWN),
    COORDINATION_PROBLEM(Trait.OWN),
    WORKER_OUTSIDE_THE_CLUSTER(Trait.FROM_STORES),
    NODE_GONE,
    NODE_UNREACHABLE,
    NODE_SICK,
    NODE_OVERLOADED,
    NODE_DRAINED,
    LONG_RUN(Trait.FROM_STORES),
    TASK_NOT_STOPPING(Trait.FROM_STORES),
    COMPONENT_FAILED(Trait.HOLDS_UP_WORK),
    COMPONENT_STUCK,
    ENGINE_FAILED;

    enum Trait {
        /** The concern states that some work waits or fails. */
        HOLDS_UP_WORK,
        /** The concern is about the node that reports it, even if the concern names no node. */
        OWN,
        /**
         * The concern is derived only from the stores, so all members with the same tasks report it, and only one of them sends an alert.
         * {@link Finding#isSameOnAllNodes} has the exceptions. If in doubt, leave this out: a duplicate is better than silence.
         */
        FROM_STORES
    }

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<Trait> traits;

    Runbook(Trait... traits) {
        this.traits = List.of(traits);
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    /** Returns whether each node that reports this concern has its own, although the concerns have the same id. */
    public boolean isOwn() {
        return has(Trait.OWN);
    }

    /** Returns the anchor of the heading, such as {@code no-master}. */
    public String anchor() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

package org.hatask.internal.execute;

import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.StopState.StopCause;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/** Decides whether this node may start an attempt now, and creates the refusals. Thread-safe, and has no state of its own. */
record Admission(
        Supplier<Node> self,
        Mastership mastership,
        MasterAdmission masterAdmission,
        Drains drains,
        WaitLimit waitLimit,
        BooleanSupplier isPaused) {

    /** Returns why this node must not start the attempt now, or null if the attempt may start. */
    Outcome.@Nullable Refused refusal(RunningAttempt runningAttempt, long now) {
        Attempt attempt = runningAttempt.details();
        Node node = self.get();
        Outcome.Refused refused = refusalOfNode(node, attempt.task(), runningAttempt.isDurable());
        if (refused == null) {
            refused = drains.refusal(node, runningAttempt, now);
        }
        if (refused == null && runningAttempt.isOverdue(now)) {
            refused = new Outcome.Refused(Refusal.TOO_LATE, "the attempt timed out before it could start");
        }
        return refused != null
                ? refused
                : masterAdmission.refusal(attempt.task(), attempt.partition(), attempt.epoch(), node.id());
    }

    /** Returns whether this node would now start an attempt of a stored task. */
    boolean admitsStored(TaskDefinition task, Partition partition) {
        Node node = self.get();
        long epoch = mastership.heldEpoch(partition);
        return refusalOfNode(node, task, /* isStoredTask= */ true) == null
                && drains.admitsStored(node, task, partition, epoch)
                && masterAdmission.refusal(task, partition, epoch, node.id()) == null;
    }

    private Outcome.@Nullable Refused refusalOfNode(Node node, TaskDefinition task, boolean isStoredTask) {
        // An ALL task maintains local state, which a node also has while it takes no other work.
        boolean isForAll = task.placement().role() == Role.ALL;
        if (!node.acceptsTasks() && !isForAll) {
            return new Outcome.Refused(Refusal.NOT_ACCEPTING, "node " + node.id() + " does not accept tasks");
        }
        Set<String> missingLabels = Labels.missing(task.placement().requires(), node);
        if (!missingLabels.isEmpty()) {
            return new Outcome.Refused(
                    Refusal.NOT_ACCEPTING, "node " + node.id() + " lacks " + Labels.describe(missingLabels));
        }
        if (mastership.isRejected()) {
            return new Outcome.Refused(
                    Refusal.NOT_ACCEPTING,
                    "node " + node.id()
                            + " is excluded from the cluster, because its task declarations conflict with those of other"
                            + " nodes; see its log");
        }
        return isStoredTask && isPaused.getAsBoolean()
                ? new Outcome.Refused(Refusal.DRAINING, "the context of node " + node.id() + " is paused")
                : null;
    }

    /** Returns whether the attempt has waited for other attempts, and has too little time left to start. */
    boolean hasWaitedTooLong(RunningAttempt runningAttempt, long now) {
        return runningAttempt.hasReached(waitLimit, now);
    }

    Outcome.Refused overloadRefusal(RunningAttempt runningAttempt) {
        return busyUntilDeadline(
                runningAttempt,
                "node " + self.get().id() + " is overloaded: after " + Durations.format(runningAttempt.age())
                        + " in its queue, the call had too little time left to finish. Make fewer calls, add nodes, or"
                        + " raise the task's timeout"
                        + (runningAttempt.details().task().flow().slots() > 0 ? " or its slots" : ""));
    }

    /** Returns a refusal whose delay keeps the caller from sending the attempt here again for the rest of its time. */
    static Outcome.Refused busyUntilDeadline(RunningAttempt runningAttempt, String message) {
        Duration delay = Durations.min(runningAttempt.remaining().plusSeconds(1), Duration.ofDays(1));
        return new Outcome.Refused(Refusal.BUSY, message, delay);
    }

    /** Returns the outcome of an attempt that was stopped before its method was called. */
    static Outcome notStarted(RunningAttempt runningAttempt) {
        StopCause stop = runningAttempt.stopState().cause();
        return switch (stop == null ? StopCause.SHUTDOWN : stop) {
            case TIMED_OUT -> new Outcome.Refused(Refusal.TOO_LATE, "the attempt timed out before it could start");
            case MASTERSHIP_LOST ->
                new Outcome.Refused(Refusal.NOT_MASTER, "the mastership ended before the attempt could start");
            case CALLER_GONE ->
                new Outcome.Refused(
                        Refusal.TOO_LATE, "the calling node left the cluster before the attempt could start");
            case CLAIM_ENDED -> new Outcome.Refused(Refusal.TOO_LATE, "the claim ended before the attempt could start");
            case SHUTDOWN -> new Outcome.Refused(Refusal.DRAINING, "the node stopped before the attempt could start");
            case CALLER_GAVE_UP ->
                runningAttempt.isDurable()
                        ? new Outcome.Refused(Refusal.TOO_LATE, "the attempt was cancelled before it could start")
                        : new Outcome.Cancelled();
        };
    }
}

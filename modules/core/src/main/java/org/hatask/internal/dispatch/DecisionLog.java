package org.hatask.internal.dispatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recent node choices for one task, which {@code /actuator/ha/explain} shows to operators. Thread-safe
 * and lock-free.
 */
final class DecisionLog {

    static final int CAPACITY = 20;

    private final AtomicReferenceArray<@Nullable LoggedDecision> ringBuffer = new AtomicReferenceArray<>(CAPACITY);
    private final AtomicInteger nextIndex = new AtomicInteger();

    /** One choice of a node. The thread of the call sets the outcome. Arguments and results are not kept. */
    static final class LoggedDecision {

        final long atNanos;
        final String taskId;
        final int attempt;
        final Node node;
        final int candidates;
        private volatile @Nullable String outcome;

        private LoggedDecision(long atNanos, String taskId, int attempt, Node node, int candidates) {
            this.atNanos = atNanos;
            this.taskId = taskId;
            this.attempt = attempt;
            this.node = node;
            this.candidates = candidates;
        }

        void recordOutcome(Outcome result) {
            outcome = describe(result);
        }

        /** Returns a description of the outcome, or null while the attempt is running. */
        @Nullable
        String outcome() {
            return outcome;
        }
    }

    LoggedDecision add(long atNanos, String taskId, int attempt, Node node, int candidates) {
        LoggedDecision decision = new LoggedDecision(atNanos, taskId, attempt, node, candidates);
        ringBuffer.setRelease(Math.floorMod(nextIndex.getAndIncrement(), CAPACITY), decision);
        return decision;
    }

    List<LoggedDecision> newestFirst() {
        List<LoggedDecision> decisions = new ArrayList<>(CAPACITY);
        for (int i = 0; i < CAPACITY; i++) {
            LoggedDecision decision = ringBuffer.get(i);
            if (decision != null) {
                decisions.add(decision);
            }
        }
        decisions.sort(Comparator.comparingLong((LoggedDecision decision) -> decision.atNanos)
                .reversed());
        return decisions;
    }

    private static String describe(Outcome outcome) {
        if (outcome instanceof Outcome.Failed failed) {
            return "FAILED: " + failed.typeNames().get(0);
        } else if (outcome instanceof Outcome.NotSent notSent) {
            return "NOT_SENT: " + notSent.reason();
        } else if (outcome instanceof Outcome.Refused refused) {
            return "REFUSED: " + refused.refusal() + ", " + refused.message();
        } else if (outcome instanceof Outcome.Unknown unknown) {
            return "UNKNOWN: " + unknown.reason();
        }
        return outcome.kind().name();
    }
}

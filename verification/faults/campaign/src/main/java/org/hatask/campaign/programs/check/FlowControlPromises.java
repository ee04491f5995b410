package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.groupingBy;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.hatask.Role;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Heartbeat;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.history.Submission;
import org.hatask.campaign.programs.scenario.Declaration.Limit;

/** Checks the limits, the order of keys, the slots, the pauses and the roles. */
record FlowControlPromises(History history, List<Violation> violations) {

    /** How much later than its claim a method may start on a slow machine. */
    private static final long LATE_START = SECONDS.toNanos(3);

    void check() {
        history.attempts().stream()
                .filter(attempt -> history.declaration(attempt).limit().isPresent())
                .collect(groupingBy(attempt -> history.scope(history.program(attempt))))
                .values()
                .forEach(this::aConcurrencyHoldsInTheWholeCluster);
        aRateHoldsInTheWholeCluster();
        history.submissions()
                .filter(submission -> history.declaration(submission.program()).isOrdered())
                // Such a submission may keep the place of an earlier one.
                .filter(submission -> submission.operation().idempotencyKey().isEmpty())
                .collect(groupingBy(submission -> history.scope(submission.program())))
                .values()
                .forEach(this::aKeyRunsInTheOrderOfItsCommits);
        history.attempts().stream()
                .collect(groupingBy(attempt -> List.of(attempt.process(), history.declaration(attempt))))
                .values()
                .forEach(this::aNodeRunsNoMoreTasksThanItHasSlots);
        history.recording().pauses().forEach(this::aPausedNameDoesNotStart);
        history.attempts().forEach(this::aTaskStartsOnANodeWithItsRole);
    }

    private Limit limit(Attempt attempt) {
        return history.declaration(attempt).limit().orElseThrow();
    }

    private void aConcurrencyHoldsInTheWholeCluster(List<Attempt> sameScope) {
        Overlaps.beyond(limit(sameScope.get(0)).runningAtMost(), sameScope, Attempt::heldItsLimit)
                .forEach(overlap -> violations.add(Violation.of(
                        "A limit for concurrency holds in the whole cluster.", overlap.toString(), overlap.started())));
    }

    private void aRateHoldsInTheWholeCluster() {
        new Rates(history)
                .tooEarly()
                .forEach(start -> violations.add(Violation.of(
                        "A limit for the rate holds in the whole cluster.",
                        "The claim at " + Instant.ofEpochMilli(start.millis()) + " exceeds " + start.perSecond()
                                + " per second.",
                        start.taskId(),
                        history.attemptsOfTask(start.taskId()).stream()
                                .mapToLong(Attempt::startedAt)
                                .findFirst()
                                .orElse(history.end()))));
    }

    private void aKeyRunsInTheOrderOfItsCommits(List<Submission> sameKey) {
        for (Submission earlier : sameKey) {
            sameKey.stream()
                    .filter(later ->
                            earlier.commitTime().to() < later.commitTime().from())
                    .flatMap(later ->
                            history.attemptsOf(later.program()).stream().limit(1))
                    .filter(overtaking -> history.attemptsOf(earlier.program()).stream()
                            .anyMatch(
                                    attempt -> attempt.startedAt() > overtaking.startedAt() && attempt.heldItsLimit()))
                    .findFirst()
                    .ifPresent(overtaking -> violations.add(Violation.of(
                            "The tasks of an ordered key run in the order of their commits.",
                            overtaking + " has overtaken " + earlier.program().id() + ".",
                            history.attemptsOf(earlier.program()).get(0).taskId(),
                            overtaking.startedAt())));
        }
    }

    /** Also counts the attempts that were asked to stop, because a method keeps its slot until it ends. */
    private void aNodeRunsNoMoreTasksThanItHasSlots(List<Attempt> sameNameAndProcess) {
        List<Attempt> running = new ArrayList<>();
        for (Attempt attempt : sameNameAndProcess) {
            running.removeIf(earlier -> earlier.endedAt() < attempt.startedAt());
            if (running.size() >= history.declaration(attempt).slots()) {
                violations.add(Violation.of(
                        "A node runs no more tasks of a name than it has slots.",
                        attempt + " has started beside " + running + ".",
                        attempt));
            }
            long ofSameTask = running.stream()
                    .filter(earlier -> earlier.taskId().equals(attempt.taskId()))
                    .count();
            if (2 * ofSameTask >= history.declaration(attempt).slots() && attempt.wasUndisturbed()) {
                violations.add(Violation.of(
                        "The hanging attempts of one task hold at most half of a node's slots.",
                        attempt + " has started beside " + running + ".",
                        attempt));
            }
            running.add(attempt);
        }
    }

    private void aPausedNameDoesNotStart(Recording.Pause pause) {
        // An aimed round pauses a name that has no tasks, so no claim can be under way.
        long lateStart = history.scenario().declaration(pause.task()).method().isFixed() ? 0 : LATE_START;
        Interval withoutClaims = new Interval(
                pause.certainly().from() + lateStart, pause.certainly().to());
        history.attempts().stream()
                .filter(attempt -> history.program(attempt).task().equals(pause.task()))
                .filter(attempt -> withoutClaims.contains(attempt.startedAt()) && startedSoonAfterItsClaim(attempt))
                .forEach(attempt -> violations.add(Violation.of(
                        "A paused name does not start.", attempt + " has started in the pause.", attempt)));
    }

    /** A transactional method may wait long for a connection before it starts. */
    private boolean startedSoonAfterItsClaim(Attempt attempt) {
        return attempt.heldItsClaim() && !history.declaration(attempt).isTransactional();
    }

    /** A claim may precede a change of the master, so only a role that has been steady is judged. */
    private void aTaskStartsOnANodeWithItsRole(Attempt attempt) {
        Role role = history.declaration(attempt).role();
        Collection<Heartbeat> around = attempt.process()
                .heartbeats(new Interval(attempt.startedAt() - LATE_START, attempt.startedAt() + LATE_START));
        if (startedSoonAfterItsClaim(attempt)
                && attempt.wasUndisturbed()
                && !around.isEmpty()
                && around.stream()
                        .allMatch(
                                heartbeat -> heartbeat.phase() == Heartbeat.Phase.READY && !heartbeat.hasRole(role))) {
            violations.add(
                    Violation.of("A task starts on a node with its role.", attempt + " needs " + role + ".", attempt));
        }
    }
}

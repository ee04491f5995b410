package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Submission;
import org.hatask.campaign.programs.scenario.Program;

/** Checks which submissions become tasks, and when those may start. */
record SubmissionPromises(History history, List<Violation> violations) {

    /** A node computes the due time from a reading of the database's clock, which arrives late on a slow machine. */
    static final long CLOCK_TOLERANCE = SECONDS.toNanos(2);

    void check() {
        history.submissions().forEach(submission -> {
            isStoredIfAndOnlyIfCommitted(submission);
            waitsForItsDelay(submission);
        });
        history.scenario().programs().forEach(this::isStoredOnce);
        endsAfterExpiry().forEach(this::anExpiredTaskDoesNotStartAgain);
        history.submissions()
                .filter(submission ->
                        submission.operation().idempotencyKey().isPresent() && !submission.wasRolledBack())
                .collect(groupingBy(submission ->
                        submission.program().task() + submission.operation().idempotencyKey()))
                .values()
                .forEach(sameKey -> {
                    if (sameKey.get(0).operation().replaces()) {
                        theLastUpdateIsNeverLost(sameKey);
                        aSuccessorStartsAfterTheRunningAttempt(sameKey);
                    } else {
                        anIdempotencyKeyPreventsDuplicates(sameKey);
                    }
                });
    }

    private void isStoredIfAndOnlyIfCommitted(Submission submission) {
        String promise = "A task is stored if and only if its transaction commits.";
        submission
                .committedTaskId()
                .filter(id -> history.task(id).isEmpty())
                .ifPresent(id -> violations.add(Violation.of(
                        promise,
                        "The task of " + submission.program().id() + " is lost.",
                        id,
                        submission.commitTime().from())));
        if (submission.wasRolledBack()) {
            history.attemptsOf(submission.program()).stream()
                    .findFirst()
                    .ifPresent(
                            attempt -> violations.add(Violation.of(promise, "It has run after a rollback.", attempt)));
        }
    }

    private void waitsForItsDelay(Submission submission) {
        long due = submission.answer().time().from()
                + submission.operation().delay().toNanos();
        Interval request = new Interval(
                submission.answer().time().from() - CLOCK_TOLERANCE,
                submission.answer().time().to());
        history.attemptsOf(submission.program()).stream()
                .findFirst()
                .filter(attempt -> attempt.startedAt() < due - CLOCK_TOLERANCE)
                .filter(attempt -> history.processes().stream().allMatch(process -> process.hadNoGap(request)))
                .filter(attempt -> !history.mayHaveBeenMadeDue(attempt))
                .filter(attempt -> !history.hasFailedBefore(attempt))
                .ifPresent(attempt -> violations.add(
                        Violation.of("A delayed task does not start early.", attempt + " was not due.", attempt)));
    }

    /** Returns the attempts that have snoozed or failed when their time to live was over. An interrupted attempt may be repeated. */
    Stream<Attempt> endsAfterExpiry() {
        return history.submissions()
                .filter(submission -> submission.answer().wasAccepted())
                .flatMap(submission -> submission.operation().timeToLive().stream()
                        .map(timeToLive -> submission.answer().time().to() + timeToLive.toNanos() + CLOCK_TOLERANCE)
                        .flatMap(expiry -> history.attemptsOf(submission.program()).stream()
                                .filter(attempt -> attempt.endedAt() > expiry)))
                .filter(attempt -> attempt.endedWith(Kind.SNOOZED) || FailurePromises.threwOnPurpose(attempt))
                .filter(attempt -> !attempt.last().stopped() && !attempt.last().mayTimeOut())
                .filter(attempt -> attempt.wasUndisturbed() && !FailurePromises.mayHaveMetAShutdown(attempt))
                .filter(attempt -> !history.hasFailedBefore(attempt));
    }

    private void anExpiredTaskDoesNotStartAgain(Attempt last) {
        history.successor(last)
                .filter(next -> next.program().equals(last.program()) && !history.hasFailedBefore(next))
                .ifPresent(next -> violations.add(
                        Violation.of("No retry starts after the time to live.", next + " had expired.", next)));
    }

    /** For a program that a task submits, this also shows that a repeated parent has not doubled its children. */
    private void isStoredOnce(Program program) {
        List<Attempt> attempts = history.attemptsOf(program);
        attempts.stream()
                .filter(attempt -> !attempt.taskId().equals(attempts.get(0).taskId()))
                .findFirst()
                .ifPresent(attempt -> violations.add(Violation.of(
                        "A submission stores one task.",
                        program.id() + " has also run as task "
                                + attempts.get(0).taskId() + ".",
                        attempt)));
    }

    private void anIdempotencyKeyPreventsDuplicates(List<Submission> sameKey) {
        Set<String> ids = sameKey.stream()
                .flatMap(submission -> submission.committedTaskId().stream())
                .collect(toSet());
        List<Attempt> attempts = attemptsOf(sameKey);
        Set<String> programs = attempts.stream().map(Attempt::program).collect(toSet());
        attempts.forEach(attempt -> ids.add(attempt.taskId()));
        if (ids.size() > 1 || programs.size() > 1) {
            violations.add(Violation.of(
                    "An idempotency key prevents duplicates.",
                    "One key has the tasks " + ids + ", which have run " + programs + ".",
                    ids.iterator().next(),
                    sameKey.get(0).commitTime().from()));
        }
    }

    /** Of the submissions that no other has certainly followed, one must succeed. */
    private void theLastUpdateIsNeverLost(List<Submission> sameKey) {
        sameKey.stream()
                .filter(submission -> submission.committedTaskId().isPresent())
                .max(Comparator.comparingLong(
                        submission -> submission.answer().time().from()))
                .filter(latest -> sameKey.stream()
                        .filter(other -> other.commitTime().to()
                                >= latest.answer().time().from())
                        .flatMap(other -> history.success(other.program()).stream())
                        // Even without a response, a submission has committed before its attempt.
                        .noneMatch(success ->
                                success.startedAt() > latest.answer().time().from()))
                .ifPresent(latest -> violations.add(Violation.of(
                        "The last update of a replaced task is never lost.",
                        latest.program().id() + " has not succeeded.",
                        latest.committedTaskId().orElseThrow(),
                        latest.commitTime().from())));
    }

    private void aSuccessorStartsAfterTheRunningAttempt(List<Submission> sameKey) {
        Overlaps.beyond(1, attemptsOf(sameKey), Attempt::heldItsClaim)
                .forEach(overlap -> violations.add(Violation.of(
                        "The successor of a replaced task starts after the running attempt.",
                        overlap.toString(),
                        overlap.started())));
    }

    private List<Attempt> attemptsOf(List<Submission> submissions) {
        return submissions.stream()
                .flatMap(submission -> history.attemptsOf(submission.program()).stream())
                .toList();
    }
}

package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.hatask.FailedTask.Reason;
import org.hatask.NodeLoss;
import org.hatask.campaign.programs.app.ProgramException;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.Heartbeat;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Recording.ManualRetry;
import org.hatask.campaign.programs.history.Rows.HandledFailure;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Declaration;

/** Checks that a task gives up only for a documented reason, and that its failure handler runs. */
record FailurePromises(History history, List<Violation> violations) {

    static final int ATTEMPTS_AFTER_OUTAGE = 8;
    private static final int CRASHES_THAT_PARK = 3;
    private static final int CRASHES_THAT_COUNT_AS_FIRST = 10;

    void check() {
        history.recording().retries().stream()
                .filter(retry -> history.declaration(retry.task()).isPresent())
                .forEach(this::eachFailureGetsOneHandler);
        for (StoredTask task : history.recording().tasks()) {
            history.declaration(task).ifPresent(declaration -> {
                int before = 0;
                for (HandledFailure failure : history.failures(task.id())) {
                    aTaskGivesUpOnlyForAReason(declaration, failure, before);
                    anExceptionInAShutdownIsAnInterruption(declaration, failure);
                    // A frozen node that returns takes its task out of the parking, which resets nothing.
                    before = failure.reason() == Reason.PARKED ? before : failure.attempts();
                }
                history.attemptsOfTask(task.id()).forEach(this::aLostTaskFailsIfItSaysSo);
                aTaskGetsNoMoreThanItsAttempts(declaration, task);
            });
        }
    }

    /** A task that expires after a replacement can fail twice with the same number of attempts. */
    private void eachFailureGetsOneHandler(ManualRetry retry) {
        StoredTask task = retry.task();
        List<HandledFailure> handled = history.failures(task.id()).stream()
                .filter(failure -> failure.attempts() == task.attempts())
                .toList();
        long withoutExpiries = handled.stream()
                .filter(failure -> failure.reason() != Reason.EXPIRED)
                .count();
        if (handled.isEmpty() || withoutExpiries > 1) {
            violations.add(Violation.of(
                    "A failure handler is submitted exactly once for each failure.",
                    "The failure after " + task.attempts() + " attempts has the handlers " + handled + ".",
                    task.id(),
                    retry.time()));
        }
    }

    /** @param before the attempts before the latest manual retry */
    private void aTaskGivesUpOnlyForAReason(Declaration declaration, HandledFailure failure, int before) {
        List<Optional<Attempt>> attempts = IntStream.rangeClosed(before + 1, failure.attempts())
                .mapToObj(number -> history.attempt(failure.taskId(), number))
                .toList();
        switch (failure.reason()) {
            case THREW, TIMED_OUT -> aTaskGetsAllItsAttempts(declaration, failure, attempts);
            case PARKED -> {
                if (mostCrashesThatCount(attempts) < CRASHES_THAT_PARK) {
                    add(
                            "Only the third crash parks a task, and the crash of an advancing attempt is the first.",
                            "Fewer attempts have lost their node.",
                            failure);
                }
            }
            case OUTCOME_UNKNOWN -> {
                if (declaration.onNodeLoss() != NodeLoss.FAIL) {
                    add("A task is not lost when its node dies.", "It has failed with an unknown outcome.", failure);
                }
            }
            case EXPIRED -> {
                if (!history.mayHaveATimeToLive(failure.taskId())) {
                    add("Only a time to live lets a task expire.", "It has none.", failure);
                }
            }
        }
    }

    /** Starts the count again only after a certain crash. A node that was shutting down, frozen or cut off may have been excused. */
    private static int mostCrashesThatCount(List<Optional<Attempt>> attempts) {
        List<Optional<Attempt>> crashed =
                attempts.stream().filter(FailurePromises::mayHaveCrashed).toList();
        int count = 0;
        for (int i = 0; i < crashed.size(); i++) {
            boolean isFirst = i < CRASHES_THAT_COUNT_AS_FIRST
                    && crashed.get(i)
                            .filter(FailurePromises::wasKilledAfterAdvancing)
                            .isPresent();
            count = isFirst ? 1 : count + 1;
        }
        return count;
    }

    private static boolean wasKilledAfterAdvancing(Attempt attempt) {
        long end = attempt.process().lastSeenAt();
        return attempt.end().isEmpty()
                && attempt.last().remainingMillis() > (end - attempt.last().time()) / 1_000_000 + 1000
                && attempt.heldItsClaim()
                && attempt.process().hadNoGap(new Interval(attempt.startedAt(), end))
                && !attempt.process().wasStopping(end)
                && hasStoredANewStep(attempt);
    }

    /** Judges only tasks without steps, because an exception outside the steps stays a failure once a step is stored. */
    private void anExceptionInAShutdownIsAnInterruption(Declaration declaration, HandledFailure failure) {
        boolean hasSteps = history.attemptsOfTask(failure.taskId()).stream()
                .anyMatch(attempt -> attempt.events(Kind.STEP_STARTED).findAny().isPresent());
        history.attempt(failure.taskId(), failure.attempts())
                .filter(attempt ->
                        failure.reason() == Reason.THREW && declaration.onNodeLoss() == NodeLoss.RERUN && !hasSteps)
                .filter(attempt -> attempt.end().isPresent() && threwOnPurpose(attempt))
                // The heartbeat can show the shutdown before HA Task has received the same event.
                .filter(attempt -> attempt.process().wasStopping(attempt.endedAt() - SECONDS.toNanos(2)))
                .ifPresent(attempt -> add(
                        "An exception during a shutdown is an interruption.",
                        attempt + " has failed the task.",
                        failure));
    }

    private void aTaskGetsAllItsAttempts(
            Declaration declaration, HandledFailure failure, List<Optional<Attempt>> attempts) {
        int failures = 0;
        for (Optional<Attempt> attempt : attempts) {
            if (declaration.maxAttempts() > 1
                    && attempt.filter(FailurePromises::hasStoredANewStep).isPresent()) {
                failures = 0;
            }
            failures += mayHaveFailed(attempt, declaration) ? 1 : 0;
        }
        boolean ownFailure = failure.reason() == Reason.TIMED_OUT
                || failure.exceptionName().equals(ProgramException.class.getSimpleName());
        if (failures < declaration.maxAttempts()) {
            add(
                    "A task gets all its attempts. Snoozes and interruptions use up none, and a new step gives them back.",
                    "It has failed after at most " + failures + " failures in a row.",
                    failure);
        } else if (!ownFailure && failures < ATTEMPTS_AFTER_OUTAGE && declaration.onNodeLoss() != NodeLoss.FAIL) {
            add(
                    "Neither HA Task nor a short outage of the database makes a task give up.",
                    "It has failed with " + failure.exceptionName() + " after at most " + failures + " failures.",
                    failure);
        }
    }

    /** Counts only failures that were certainly stored, and starts again after anything that may give the task new attempts. */
    private void aTaskGetsNoMoreThanItsAttempts(Declaration declaration, StoredTask task) {
        int failures = 0;
        Attempt previous = null;
        for (Attempt attempt : history.attemptsOfTask(task.id())) {
            boolean follows = previous != null
                    && previous.number() + 1 == attempt.number()
                    && previous.program().equals(attempt.program());
            if (follows && failures >= declaration.maxAttempts() && !history.hasFailedAfter(previous)) {
                violations.add(Violation.of(
                        "A task gets no more than its attempts.",
                        attempt + " follows " + failures + " failures.",
                        attempt));
            }
            if (!follows
                    || history.hasFailedAfter(previous)
                    || attempt.events(Kind.STEP_FINISHED).findAny().isPresent()) {
                failures = 0;
            }
            boolean isStoredFailure = threwOnPurpose(attempt)
                    && attempt.hasFailed()
                    && attempt.wasUndisturbed()
                    && !mayHaveMetAShutdown(attempt);
            failures = isStoredFailure ? failures + 1 : 0;
            previous = attempt;
        }
    }

    /** Returns whether the attempt's exception may count as an interruption. The next heartbeat shows a shutdown that has just begun. */
    static boolean mayHaveMetAShutdown(Attempt attempt) {
        return attempt
                .process()
                .heartbeats(new Interval(attempt.startedAt(), attempt.endedAt() + SECONDS.toNanos(2)))
                .stream()
                .anyMatch(heartbeat -> heartbeat.phase() == Heartbeat.Phase.STOPPING);
    }

    static boolean threwOnPurpose(Attempt attempt) {
        return attempt.endedWith(Kind.BROKE) || attempt.last().detail().startsWith(ProgramException.class.getName());
    }

    private static boolean hasStoredANewStep(Attempt attempt) {
        return attempt.events(Kind.STEP_FINISHED)
                .anyMatch(finished ->
                        attempt.events(Kind.STEP_STORED).anyMatch(stored -> stored.position() == finished.position()));
    }

    /** An attempt that has not reached its method may have failed to begin its transaction. */
    static boolean mayHaveFailed(Optional<Attempt> started, Declaration declaration) {
        if (started.isEmpty()) {
            return true;
        }
        Attempt attempt = started.get();
        if (attempt.end().isEmpty()) {
            return declaration.timeout().isPresent();
        }
        boolean snoozed = attempt.endedWith(Kind.SNOOZED) && attempt.wasUndisturbed();
        return attempt.last().mayTimeOut() || !(attempt.last().stopped() || snoozed);
    }

    private static boolean mayHaveCrashed(Optional<Attempt> started) {
        return started.filter(attempt -> attempt.wasUndisturbed() || endedInAShutdown(attempt))
                .isEmpty();
    }

    private static boolean endedInAShutdown(Attempt attempt) {
        return attempt.end().isPresent()
                && attempt.process().wasStopping(attempt.endedAt())
                && attempt.process()
                        .hadNoGap(new Interval(
                                attempt.startedAt(), attempt.process().lastSeenAt()));
    }

    /** An attempt with a timeout may have timed out before its node was lost. */
    boolean mustFailWithItsNode(Attempt attempt) {
        Declaration declaration = history.declaration(attempt);
        return declaration.onNodeLoss() == NodeLoss.FAIL
                && attempt.end().isEmpty()
                && declaration.timeout().isEmpty();
    }

    /** A replacement and a manual retry start such a task again on purpose. */
    private void aLostTaskFailsIfItSaysSo(Attempt attempt) {
        boolean startedAgain = history.attemptsOf(history.program(attempt)).stream()
                .anyMatch(other -> other.number() > attempt.number());
        if (mustFailWithItsNode(attempt) && startedAgain && !history.hasFailedAfter(attempt)) {
            violations.add(Violation.of(
                    "With onNodeLoss = FAIL, a task that loses its node does not start again.",
                    attempt + " was lost.",
                    attempt));
        }
    }

    private void add(String promise, String evidence, HandledFailure failure) {
        long time = history.attempt(failure.taskId(), failure.attempts())
                .map(Attempt::endedAt)
                .orElse(history.end());
        violations.add(Violation.of(promise, evidence, failure.taskId(), time));
    }
}

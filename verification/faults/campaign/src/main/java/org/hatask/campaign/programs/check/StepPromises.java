package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.List;
import java.util.concurrent.CancellationException;
import org.hatask.NodeLoss;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.campaign.programs.app.ProgramException;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.Heartbeat;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.scenario.Instruction;
import org.springframework.dao.DataAccessResourceFailureException;

/** Checks steps, checkpoints and snoozes, with which a task continues where an earlier attempt has ended. */
record StepPromises(History history, List<Violation> violations) {

    /** Spring stops other beans before HA Task starts to drain. These heartbeats take at least 3 s. */
    private static final int HEARTBEATS_UNTIL_DRAIN = 12;

    void check() {
        for (Attempt attempt : history.attempts()) {
            List<Attempt> later = history.attemptsOf(history.program(attempt)).stream()
                    .filter(other -> other.number() > attempt.number())
                    .toList();
            attempt.events(Kind.STEP_STORED)
                    .forEach(stored -> later.forEach(next -> aStoredStepDoesNotRunAgain(stored, next)));
            attempt.events(Kind.CHECKPOINT_STORED)
                    .forEach(stored -> later.forEach(next -> aLaterAttemptStartsAtTheCheckpoint(stored, next)));
            aProgramSkipsOnlyItsOwnWork(attempt);
            aShutdownEndsAnAttemptBetweenTwoSteps(attempt);
            attempt.events(Kind.COMPENSATED).forEach(caught -> anInterruptionPassesACatch(attempt, caught));
            attempt.events(Kind.COMPENSATED).forEach(caught -> anOutagePassesACatch(attempt, caught));
            if (attempt.endedWith(Kind.SNOOZED)) {
                later.stream().findFirst().ifPresent(next -> aSnoozedTaskWaitsForItsDelay(attempt, next));
            }
        }
    }

    private void aStoredStepDoesNotRunAgain(Event stored, Attempt later) {
        boolean repeated = later.events().stream()
                .filter(event -> event.position() == stored.position())
                .anyMatch(event -> event.kind() == Kind.STEP_STARTED
                        || (event.kind() == Kind.STEP_STORED && !event.detail().equals(stored.detail())));
        if (repeated) {
            violations.add(Violation.of(
                    "A step whose result is stored does not run again.",
                    later + " has not used the result of step " + stored.position() + ".",
                    later));
        }
    }

    private void aLaterAttemptStartsAtTheCheckpoint(Event stored, Attempt later) {
        if (later.start().position() <= stored.position()) {
            violations.add(Violation.of(
                    "A later attempt continues from the checkpoint.",
                    later + " has missed the checkpoint at " + stored.position() + ".",
                    later));
        }
    }

    /** A replacement keeps the id of the waiting task, but neither its checkpoint nor its steps. */
    private void aProgramSkipsOnlyItsOwnWork(Attempt attempt) {
        List<Attempt> ofProgram = history.attemptsOf(history.program(attempt));
        boolean foreignCheckpoint = attempt.start().position() > 0 && ofProgram.get(0) == attempt;
        boolean foreignStep = attempt.events(Kind.STEP_STORED)
                .anyMatch(stored -> ofProgram.stream()
                        .flatMap(each -> each.events(Kind.STEP_FINISHED))
                        .noneMatch(finished -> finished.position() == stored.position()
                                && finished.detail().equals(stored.detail())));
        if (foreignCheckpoint || foreignStep) {
            violations.add(Violation.of(
                    "A task continues only from its own checkpoint and steps.",
                    attempt + " has skipped work that its program has never done.",
                    attempt));
        }
    }

    /** A lost claim, a stop or a timeout discards a snooze. {@code runNow} and a manual retry end it. */
    private void aSnoozedTaskWaitsForItsDelay(Attempt snoozed, Attempt next) {
        Event end = snoozed.last();
        Instruction.Snooze snooze =
                (Instruction.Snooze) history.program(snoozed).instructions().get(end.position());
        long due = end.time() + MILLISECONDS.toNanos(snooze.millis());
        if (next.startedAt() > end.time()
                && next.startedAt() < due - SubmissionPromises.CLOCK_TOLERANCE
                && snoozed.wasUndisturbed()
                && !end.stopped()
                && !end.mayTimeOut()
                && !history.mayHaveBeenMadeDue(next)
                && !history.hasFailedAfter(snoozed)) {
            violations.add(Violation.of("A snoozed task does not start early.", next + " was not due.", next));
        }
    }

    /** A timeout, a cancellation and {@code onNodeLoss = FAIL} keep their exceptions. Each other stop is an interruption. */
    private void anInterruptionPassesACatch(Attempt attempt, Event caught) {
        boolean causedByAStop = caught.detail().startsWith(CancellationException.class.getName())
                || caught.detail().endsWith(ProgramException.INTERRUPTED);
        boolean wasNotCancelled = history.task(attempt.taskId())
                        .filter(task -> task.state() != TaskState.CANCELLED)
                        .isPresent()
                && !history.mayBeCancelled(attempt.taskId());
        if (causedByAStop
                && wasNotCancelled
                && !caught.mayTimeOut()
                && history.declaration(attempt).onNodeLoss() != NodeLoss.FAIL) {
            violations.add(Violation.of(
                    "An interruption does not run a catch block around a step.",
                    attempt + " has compensated after " + caught.detail(),
                    attempt.taskId(),
                    caught.time()));
        }
    }

    /** A transaction that cannot begin is code between the steps, and throws another exception. */
    private void anOutagePassesACatch(Attempt attempt, Event caught) {
        boolean causedByAnOutage = caught.detail().startsWith(StoreUnavailableException.class.getName())
                || caught.detail().startsWith(DataAccessResourceFailureException.class.getName());
        if (causedByAnOutage
                && attempt.number() < FailurePromises.ATTEMPTS_AFTER_OUTAGE
                && !caught.stopped()
                && !caught.mayTimeOut()
                && history.declaration(attempt).onNodeLoss() != NodeLoss.FAIL) {
            violations.add(Violation.of(
                    "An outage does not run a catch block around a step while additional attempts remain.",
                    attempt + " has compensated after " + caught.detail(),
                    attempt.taskId(),
                    caught.time()));
        }
    }

    private void aShutdownEndsAnAttemptBetweenTwoSteps(Attempt attempt) {
        if (history.declaration(attempt).onNodeLoss() == NodeLoss.FAIL) {
            return;
        }
        attempt.events(Kind.STEP_STARTED)
                .filter(step -> attempt.process().heartbeats(new Interval(Long.MIN_VALUE, step.time())).stream()
                                .filter(heartbeat -> heartbeat.phase() == Heartbeat.Phase.STOPPING)
                                .count()
                        > HEARTBEATS_UNTIL_DRAIN)
                .findFirst()
                .ifPresent(step -> violations.add(Violation.of(
                        "A shutdown ends an attempt between two steps.",
                        attempt + " has started step " + step.position() + " during the shutdown.",
                        attempt.taskId(),
                        step.time())));
    }
}

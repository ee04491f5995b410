package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.campaign.programs.history.Answer;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.history.Submission;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Operation;

/** Checks the two ways to start a task sooner: a priority and {@code runNow}. */
record DuePromises(History history, List<Violation> violations) {

    /** After a minute, a task takes turns with higher priorities. */
    private static final long BEFORE_OVERDUE = SECONDS.toNanos(55);

    /** A node that releases a claim delays the task by a poll, and a listing can take some seconds. */
    private static final long NOT_DUE_MILLIS = 5000;

    /** A request that follows an outage may still get a broken connection. */
    private static final long AFTER_AN_OUTAGE = SECONDS.toNanos(10);

    /** The first attempts of two tasks of one burst. */
    record Overtaking(Attempt higher, Attempt lower) {}

    /** @param task as it was listed before the request */
    record ShortenedWait(Answer runNow, StoredTask task) {}

    void check() {
        overtakings().forEach(this::aHigherPriorityStartsFirst);
        shortenedWaits().forEach(this::runNowMakesATaskDue);
    }

    private void aHigherPriorityStartsFirst(Overtaking pair) {
        if (pair.lower().startedAt() < pair.higher().startedAt()) {
            violations.add(Violation.of(
                    "A higher priority starts first.",
                    pair.lower() + " has started before " + pair.higher() + ".",
                    pair.higher()));
        }
    }

    /** Only under a concurrency of 1 do methods start in the order of their claims. The tasks of this name do nothing else. */
    Stream<Overtaking> overtakings() {
        return history.recording().pauses().stream()
                .filter(pause -> pause.task().equals(Declaration.Method.AIMED_SINGLE.name()))
                .flatMap(pause -> history.submissionsIn(pause)
                        .flatMap(higher -> history.submissionsIn(pause)
                                .filter(lower -> lower.operation().priority()
                                        < higher.operation().priority())
                                .flatMap(lower -> onlyClaim(higher, pause)
                                        .flatMap(first ->
                                                onlyClaim(lower, pause).map(second -> new Overtaking(first, second)))
                                        .stream())));
    }

    /** Another task may go first while a claim is released or lost. */
    private Optional<Attempt> onlyClaim(Submission submission, Recording.Pause pause) {
        Interval byPriority =
                new Interval(pause.certainly().to(), pause.possibly().from() + BEFORE_OVERDUE);
        return history.attemptsOf(submission.program()).stream()
                .findFirst()
                .filter(attempt -> byPriority.contains(attempt.startedAt()) && attempt.heldItsClaim())
                .filter(attempt -> history.recording().claims().stream()
                        .anyMatch(claims -> claims.taskId().equals(attempt.taskId()) && claims.count() == 1));
    }

    private void runNowMakesATaskDue(ShortenedWait wait) {
        long answered = wait.runNow().time().to();
        history.listings(wait.task().id(), new Interval(answered, Long.MAX_VALUE))
                .filter(task -> task.attempts() == wait.task().attempts() && isNotDue(task))
                .findFirst()
                .ifPresent(task -> violations.add(Violation.of(
                        "runNow makes a waiting task due.",
                        "It is due only in " + task.dueInMillis() + " ms.",
                        task.id(),
                        answered)));
    }

    /** A replacement sets a new due time, and {@code runNow} ignores a task whose time to live is over. */
    Stream<ShortenedWait> shortenedWaits() {
        return history.answers(Operation.RunNow.class)
                .filter(answer -> answer.reply() != null && !answer.wasRolledBack())
                .filter(answer -> history.processes().stream()
                        .allMatch(process -> process.hadNoGap(new Interval(
                                answer.time().from() - AFTER_AN_OUTAGE,
                                answer.time().to()))))
                .flatMap(answer -> listedBefore(answer)
                        .filter(task -> isNotDue(task)
                                && task.idempotencyKey() == null
                                && !history.mayHaveATimeToLive(task.id()))
                        .map(task -> new ShortenedWait(answer, task))
                        .stream());
    }

    private Optional<StoredTask> listedBefore(Answer answer) {
        return history.recording().samples().stream()
                .filter(sample -> sample.endedAt() < answer.time().from())
                .reduce((earlier, later) -> later)
                .flatMap(sample -> sample.unfinished().stream()
                        .filter(task -> task.id().equals(answer.reply().taskId()))
                        .findFirst());
    }

    private static boolean isNotDue(StoredTask task) {
        return task.waitsForANode() && task.dueInMillis() > NOT_DUE_MILLIS;
    }
}

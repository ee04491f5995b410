package org.hatask.campaign.programs.check;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.history.Submission;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Operation;

/**
 * Checks that an interrupted or replaced task keeps its place in its queue. The check compares no durations: a task is <em>overtaken</em>
 * if a later task was listed as waiting beside it, has started, and a further sample still lists the first task as waiting. Keys take
 * turns, so their tasks are left out.
 */
record PlacePromises(History history, List<Violation> violations) {

    /** A claim skips a row that is locked for a moment, such as by the claim of another node. */
    private static final int TOLERATED = 3;

    /**
     * @param since the tasks that were submitted after this time are behind the task
     * @param listedIn the samples that list the task as waiting in this place
     */
    record Place(Submission submission, String taskId, long since, List<Sample> listedIn) {}

    void check() {
        ofInterruptedTasks().forEach(place -> isKept("An interrupted task keeps its place.", place));
        ofReplacedTasks()
                .forEach(place -> isKept("A due task that is replaced without a delay keeps its place.", place));
    }

    private void isKept(String promise, Place place) {
        long lastListed = place.listedIn().get(place.listedIn().size() - 1).time();
        // A listing is not atomic, so the first one may show a task that was claimed before the other task returned.
        List<Attempt> overtaking = place.listedIn().stream()
                .skip(1)
                .limit(1)
                .flatMap(sample -> behind(place, sample))
                .flatMap(taskId -> history.attempt(taskId, 1).stream())
                .filter(attempt -> attempt.startedAt() < lastListed && hadTheChoice(attempt))
                .toList();
        if (overtaking.size() > TOLERATED) {
            violations.add(Violation.of(
                    promise,
                    overtaking.size() + " later tasks have overtaken it, such as " + overtaking.get(0) + ".",
                    place.taskId(),
                    lastListed));
        }
    }

    /** Returns the places of interrupted tasks that had enough tasks behind them to break the promise. */
    Stream<Place> aheadOfABacklog() {
        return ofInterruptedTasks()
                .filter(place -> place.listedIn().size() > 1
                        && behind(place, place.listedIn().get(1)).count() > TOLERATED);
    }

    /** Looks only at first attempts. A later one may avoid a node, or be kept apart from other suspects. */
    private Stream<Place> ofInterruptedTasks() {
        return history.submissions()
                .filter(submission -> submission.operation().idempotencyKey().isEmpty() && !mayBeLocked(submission))
                .filter(submission ->
                        !history.declaration(submission.program()).method().isKeyed())
                .flatMap(submission -> history.attemptsOf(submission.program()).stream()
                        .filter(attempt -> attempt.number() == 1
                                && history.retries(attempt.taskId()).findAny().isEmpty())
                        .flatMap(attempt -> place(submission, attempt.taskId(), attempt.startedAt(), 1).stream()));
    }

    /** In the random rounds, a replacement may wait for its predecessor or for the transaction of its client. */
    private Stream<Place> ofReplacedTasks() {
        return history.submissions()
                .filter(submission -> submission.program().task().equals(Declaration.Method.AIMED_BACKLOG.name()))
                .filter(submission -> submission.operation().idempotencyKey().isPresent())
                .flatMap(submission -> submission
                        .committedTaskId()
                        .flatMap(taskId -> place(
                                submission, taskId, submission.commitTime().to(), 0))
                        .stream());
    }

    /** Only an interruption or an operator makes a task PENDING again. A released claim may have been a refusal, which has a pause. */
    private Optional<Place> place(Submission submission, String taskId, long since, int attempts) {
        List<Sample> listedIn = history.recording().samples().stream()
                .filter(sample -> listsAsPending(sample, taskId, attempts))
                .toList();
        boolean wasReleased = history.recording().claims().stream()
                .anyMatch(claims -> claims.taskId().equals(taskId)
                        && claims.count() > claims.millis().size());
        return listedIn.isEmpty() || wasReleased
                ? Optional.empty()
                : Optional.of(new Place(submission, taskId, since, listedIn));
    }

    /** Returns the ids of the later tasks of the same queue that the sample lists as waiting. */
    private Stream<String> behind(Place place, Sample sample) {
        Operation.Submit first = place.submission().operation();
        return history.submissions()
                .filter(later -> later.answer().time().from() > place.since()
                        && later.program().task().equals(first.program().task())
                        && later.operation().priority() == first.priority()
                        && later.operation().idempotencyKey().isEmpty())
                .flatMap(later -> later.committedTaskId().stream())
                .filter(taskId -> listsAsPending(sample, taskId, 0));
    }

    private static boolean listsAsPending(Sample sample, String taskId, int attempts) {
        return sample.unfinished().stream()
                .anyMatch(task ->
                        task.id().equals(taskId) && task.state() == TaskState.PENDING && task.attempts() == attempts);
    }

    private boolean mayBeLocked(Submission submission) {
        return history.answers(Operation.Command.class)
                .anyMatch(answer -> ((Operation.Command) answer.operation())
                        .program()
                        .equals(submission.program().id()));
    }

    /** A frozen or disconnected node may hold the lock of the skipped row, and a task that has met two crashes runs beside no suspect. */
    private boolean hadTheChoice(Attempt attempt) {
        long start = attempt.startedAt();
        return !history.wasBlocked(start)
                && history.processes().stream().allMatch(process -> process.hadNoGap(new Interval(start, start)))
                && new Nodes(history)
                        .runningAt(start)
                        .noneMatch(other -> other.process() == attempt.process() && other.number() > 2);
    }
}

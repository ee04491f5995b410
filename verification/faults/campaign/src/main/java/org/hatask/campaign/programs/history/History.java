package org.hatask.campaign.programs.history;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Program;
import org.hatask.campaign.programs.scenario.Scenario;

/**
 * Answers the checker's questions about a {@link Recording}.
 *
 * <p>A task usually runs one program. A replacement gives a waiting task another program, and a submission whose idempotency key is taken
 * gives its program no task.
 */
public final class History {

    private final Scenario scenario;
    private final Recording recording;
    private final Map<String, Program> programs;
    private final Map<String, StoredTask> tasks;
    private final Map<Long, NodeProcess> processes = new HashMap<>();
    private final List<Attempt> attempts;
    private final Map<String, List<Attempt>> attemptsByTask;
    private final Map<String, List<Attempt>> attemptsByProgram;
    private final Map<String, List<Rows.Written>> rowsByProgram;

    /** The ids that the submissions have returned, by program. */
    private final Map<String, String> submittedTasks;

    public History(Scenario scenario, Recording recording) {
        this.scenario = scenario;
        this.recording = recording;
        this.programs = scenario.programs().collect(toMap(Program::id, Function.identity()));
        this.tasks = recording.tasks().stream()
                .collect(toMap(StoredTask::id, Function.identity(), (earlier, later) -> later));
        recording.heartbeats().stream()
                .collect(groupingBy(Heartbeat::pid))
                .forEach((pid, heartbeats) -> processes.put(pid, new NodeProcess(heartbeats)));
        this.attempts = recording.events().stream()
                .collect(groupingBy(event -> List.of(event.pid(), event.taskId(), event.attempt(), event.program())))
                .values()
                .stream()
                .map(events -> new Attempt(events, processes.get(events.get(0).pid())))
                .sorted(Comparator.comparingLong(Attempt::startedAt))
                .toList();
        this.attemptsByTask = attempts.stream().collect(groupingBy(Attempt::taskId));
        this.attemptsByProgram = attempts.stream().collect(groupingBy(Attempt::program));
        this.rowsByProgram = recording.rows().written().stream().collect(groupingBy(Rows.Written::program));
        this.submittedTasks = submissions()
                .filter(submission -> submission.answer().wasAccepted())
                .collect(toMap(
                        submission -> submission.program().id(),
                        submission -> submission.answer().reply().taskId()));
    }

    public Scenario scenario() {
        return scenario;
    }

    public Recording recording() {
        return recording;
    }

    public Collection<NodeProcess> processes() {
        return processes.values();
    }

    /** Returns all attempts in the order of their starts, as the other methods for attempts do. */
    public List<Attempt> attempts() {
        return attempts;
    }

    public List<Attempt> attemptsOfTask(String taskId) {
        return attemptsByTask.getOrDefault(taskId, List.of());
    }

    public List<Attempt> attemptsOf(Program program) {
        return attemptsByProgram.getOrDefault(program.id(), List.of());
    }

    public Optional<Attempt> attempt(String taskId, int number) {
        return attemptsOfTask(taskId).stream()
                .filter(attempt -> attempt.number() == number)
                .findFirst();
    }

    /** Returns the first attempt of the same task that has a higher number. */
    public Optional<Attempt> successor(Attempt attempt) {
        return attemptsOfTask(attempt.taskId()).stream()
                .filter(other -> other.number() > attempt.number())
                .findFirst();
    }

    /** Returns the runs of a {@linkplain Program#isBulk bulk program}, in order. */
    public List<BulkRun> bulkRunsOf(Program program) {
        return recording.bulkRuns().stream()
                .filter(run -> run.programs().contains(program.id()))
                .sorted(Comparator.comparingLong(BulkRun::time))
                .toList();
    }

    public Program program(String id) {
        return programs.get(id);
    }

    public Program program(Attempt attempt) {
        return programs.get(attempt.program());
    }

    public Declaration declaration(Attempt attempt) {
        return declaration(program(attempt));
    }

    public Declaration declaration(Program program) {
        return scenario.declaration(program.task());
    }

    /** Returns the declaration of a task that runs a program. Failure handlers, {@code then} tasks and runs of schedules have none. */
    public Optional<Declaration> declaration(StoredTask task) {
        return scenario.declarations().stream()
                .filter(declaration -> declaration.name().equals(task.task()))
                .findFirst();
    }

    /** Returns the {@linkplain Declaration.Limit#scope scope} of a program whose task has a limit. */
    public String scope(Program program) {
        return declaration(program).limit().orElseThrow().scope(program.key());
    }

    /** Returns the task as it was at the end of the run. */
    public Optional<StoredTask> task(String taskId) {
        return Optional.ofNullable(tasks.get(taskId));
    }

    /** Returns the attempt with which a task has succeeded for this program. That is the last attempt of its task. */
    public Optional<Attempt> success(Program program) {
        return attemptsOf(program).stream().filter(this::isSuccess).findFirst();
    }

    private boolean isSuccess(Attempt attempt) {
        return task(attempt.taskId())
                .filter(task -> task.state() == TaskState.SUCCEEDED && task.attempts() == attempt.number())
                .isPresent();
    }

    /** Returns the committed rows of one instruction, or of the submission. */
    public List<Rows.Written> rows(Program program, int position) {
        return rowsByProgram.getOrDefault(program.id(), List.of()).stream()
                .filter(row -> row.position() == position)
                .toList();
    }

    public Stream<Answer> answers(Class<? extends Operation> kind) {
        return recording.answers().stream().filter(answer -> kind.isInstance(answer.operation()));
    }

    /** Returns the submissions that a client has sent. */
    public Stream<Submission> submissions() {
        return answers(Operation.Submit.class).map(answer -> {
            Operation.Submit submit = (Operation.Submit) answer.operation();
            return new Submission(
                    submit,
                    answer,
                    rows(submit.program(), Rows.Written.SUBMISSION).stream().findFirst());
        });
    }

    /** Returns the submissions of the paused name that were answered during the pause. */
    public Stream<Submission> submissionsIn(Recording.Pause pause) {
        return submissions()
                .filter(submission -> submission.program().task().equals(pause.task()))
                .filter(submission ->
                        pause.certainly().contains(submission.commitTime().to()));
    }

    /** Returns the task as the samples that began in this time have listed it. */
    public Stream<StoredTask> listings(String taskId, Interval time) {
        return recording.samples().stream()
                .filter(sample -> time.contains(sample.time()))
                .flatMap(sample -> sample.unfinished().stream())
                .filter(task -> task.id().equals(taskId));
    }

    /** Returns the manual retries of a task, in order. */
    public Stream<Recording.ManualRetry> retries(String taskId) {
        return recording.retries().stream().filter(retry -> retry.task().id().equals(taskId));
    }

    /** Returns the permanent failures of a task that its failure handler has recorded, in order. */
    public List<Rows.HandledFailure> failures(String taskId) {
        return recording.rows().failures().stream()
                .filter(failure -> failure.taskId().equals(taskId))
                .sorted(Comparator.comparingInt(Rows.HandledFailure::attempts))
                .toList();
    }

    /** Returns whether the task has failed permanently with this attempt, so that a manual retry has followed. */
    public boolean hasFailedAfter(Attempt attempt) {
        return failures(attempt.taskId()).stream().anyMatch(failure -> failure.attempts() == attempt.number());
    }

    /** Returns whether the task has failed permanently before this attempt. The manual retry has ended its delay and its time to live. */
    public boolean hasFailedBefore(Attempt attempt) {
        return failures(attempt.taskId()).stream().anyMatch(failure -> failure.attempts() < attempt.number());
    }

    /** Returns the ids of the tasks whose cancellation has committed in a client's transaction, even if the client got no response. */
    public Stream<String> cancelledInATransaction() {
        return recording.rows().written().stream()
                .filter(row -> row.position() == Rows.Written.CANCELLATION)
                .map(Rows.Written::taskId);
    }

    /** Returns whether a client has cancelled the task, or has tried that outside a transaction without getting a response. */
    public boolean mayBeCancelled(String taskId) {
        return cancelledInATransaction().anyMatch(taskId::equals)
                || answers(Operation.Cancel.class)
                        .filter(answer -> answer.reply() == null || answer.wasAccepted())
                        .map(answer -> (Operation.Cancel) answer.operation())
                        .filter(cancel -> cancel.transaction().end() == Operation.Transaction.End.NONE)
                        .map(Operation.Cancel::program)
                        .anyMatch(program -> taskId.equals(submittedTasks.get(program)));
    }

    /** Returns the id that the submission of this program has returned. */
    public Optional<String> submittedTask(Program program) {
        return Optional.ofNullable(submittedTasks.get(program.id()));
    }

    /** Returns whether a submission with a time to live has stored the task, or may have done so without a response. */
    public boolean mayHaveATimeToLive(String taskId) {
        return submissions()
                .filter(submission -> submission.operation().timeToLive().isPresent() && !submission.wasRolledBack())
                .anyMatch(submission -> submission
                        .committedTaskId()
                        .map(taskId::equals)
                        .orElseGet(() -> mayHaveStored(submission, taskId)));
    }

    /** A task that another program has had can only be reached through the same idempotency key. */
    private boolean mayHaveStored(Submission unanswered, String taskId) {
        Optional<String> key = unanswered.operation().idempotencyKey();
        Set<String> ownPrograms = submissions()
                .filter(other -> other.program().equals(unanswered.program())
                        || (key.isPresent() && key.equals(other.operation().idempotencyKey())))
                .map(other -> other.program().id())
                .collect(toSet());
        return task(taskId)
                        .filter(task -> task.task().equals(unanswered.program().task()))
                        .isPresent()
                && attemptsOfTask(taskId).stream().map(Attempt::program).allMatch(ownPrograms::contains);
    }

    /** Returns whether a client's {@code runNow} may have committed between the start of the previous attempt and this attempt. */
    public boolean mayHaveBeenMadeDue(Attempt attempt) {
        long previousStart = attempt(attempt.taskId(), attempt.number() - 1)
                .map(Attempt::startedAt)
                .orElse(Long.MIN_VALUE);
        return answers(Operation.RunNow.class)
                .filter(answer -> answer.time().from() < attempt.startedAt() && !answer.wasRolledBack())
                .filter(answer -> answer.reply() == null || answer.time().to() > previousStart)
                .map(answer -> ((Operation.RunNow) answer.operation()).program())
                .anyMatch(program -> attempt.taskId().equals(submittedTasks.get(program)));
    }

    /** Returns whether a fault stopped tasks at this time that no heartbeat shows, including the seconds in which HA Task recovers. */
    public boolean wasBlocked(long time) {
        return recording.faults().stream()
                .filter(fault -> fault.fault().kind().blocksTasks())
                .anyMatch(fault ->
                        new Interval(fault.time().from(), fault.time().to() + SECONDS.toNanos(15)).contains(time));
    }

    /** Returns the time of the last sample. */
    public long end() {
        List<Sample> samples = recording.samples();
        return samples.isEmpty()
                ? recording.start()
                : samples.get(samples.size() - 1).time();
    }
}

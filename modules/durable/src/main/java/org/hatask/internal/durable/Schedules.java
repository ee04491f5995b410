package org.hatask.internal.durable;

import static org.hatask.internal.durable.DeclaredSchedules.declarations;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.hatask.HaSchedule;
import org.hatask.Misfire;
import org.hatask.ScheduleMissedEvent;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the schedules of the cluster. Each schedule is one durable task with a {@link Recurrence}. The first node that
 * claims a due schedule executes the run. {@link DeclaredSchedules} stores the schedules of {@code @Scheduled} methods. Thread-safe;
 * all state is in the store.
 *
 * <p>A schedule is identified by its task name and an id, which is empty for a {@code @Scheduled} method. A schedule that no live node
 * declares is <em>dormant</em> and does not run. When a task is renamed, its schedule <em>moves</em> to the record of the new name, and
 * the old record remains as a <em>reference</em> to the new one.
 */
public final class Schedules {

    private static final Logger log = LoggerFactory.getLogger(Schedules.class);

    /** The prefix of a schedule's idempotency key. The id of the schedule follows, if there is one. */
    static final String KEY = TaskRecord.SCHEDULE_KEY;

    /** Limits how many references are followed, because corrupt records may form a cycle. */
    private static final int MAX_REFERENCES = 16;

    private final TaskStore store;
    private final TaskRegistry registry;
    private final ClusterState cluster;
    private final ArgumentCodec codec;
    private final Supplier<String> idGenerator;
    private final Duration lease;
    private final TaskUpdater updater;
    private final Consumer<ScheduleMissedEvent> onMissed;

    /**
     * Changes a stored task, and retries on a version conflict. The result is empty if the task does not exist, or the step throws
     * {@link IllegalTransitionException}.
     */
    interface TaskUpdater {
        Optional<TaskRecord> apply(String taskId, UnaryOperator<TaskRecord> step);
    }

    /**
     * @param idGenerator supplies new task ids
     * @param lease how long a node that is considered lost may still continue its run
     * @param onMissed receives an event for each run that no node could start in time
     */
    Schedules(
            TaskStore store,
            TaskRegistry registry,
            ClusterState cluster,
            ArgumentCodec codec,
            Supplier<String> idGenerator,
            Duration lease,
            TaskUpdater updater,
            Consumer<ScheduleMissedEvent> onMissed) {
        this.store = store;
        this.registry = registry;
        this.cluster = cluster;
        this.codec = codec;
        this.idGenerator = idGenerator;
        this.lease = lease;
        this.updater = updater;
        this.onMissed = onMissed;
    }

    // Schedules that the application declares

    Recurrence newRecurrence(TaskDefinition task, Instant now) {
        String arguments = new String(codec.writeArguments(task, new Object[0]), StandardCharsets.UTF_8);
        return Recurrence.create(
                task.timings(), ZoneId.systemDefault(), task.misfire(), arguments, now, task.initialDelay());
    }

    TaskRecord record(TaskDefinition task, String name, String key, Recurrence recurrence, Instant now) {
        String nodeId = cluster.view().self().id();
        int maxAttempts = task.retry().maxAttempts();
        return Transitions.newSchedule(
                        idGenerator.get(), name, task.signature(), recurrence, now, nodeId, key, maxAttempts)
                .withFlow(new TaskFlow(taskKey(task, recurrence), task.flow().priority(), false, null))
                .withOnFailure(HandlerReference.describe(registry, task));
    }

    private @Nullable String taskKey(TaskDefinition task, Recurrence recurrence) {
        return task.flow().isKeyed()
                ? task.flow()
                        .key(codec.readArguments(task, recurrence.arguments().getBytes(StandardCharsets.UTF_8)))
                : null;
    }

    private static TaskRecord withPriorityAndHandlerOf(
            TaskRegistry registry, TaskDefinition task, TaskRecord schedule) {
        TaskFlow flow = schedule.flow();
        return schedule.withFlow(new TaskFlow(flow.key(), task.flow().priority(), flow.ordered(), flow.predecessor()))
                .withOnFailure(HandlerReference.describe(registry, task));
    }

    /** Gives a schedule of {@link #put} the priority and the failure handler of the version that has executed its run, because no later put may follow. */
    static TaskRecord afterClaim(TaskRegistry registry, TaskDefinition task, TaskRecord record) {
        return record.recurrence() == null || KEY.equals(record.key())
                ? record
                : withPriorityAndHandlerOf(registry, task, record);
    }

    /** Applies the settings of the task to a stored schedule. */
    TaskRecord applySettings(
            TaskDefinition task, TaskRecord schedule, List<Timing> timings, String arguments, Instant now) {
        boolean inRun = TaskRuns.hasRunInProgress(schedule);
        Recurrence changed =
                Recurrence.of(schedule).withDeclaredSettings(timings, task.misfire(), arguments, now, inRun);
        return Transitions.withRecurrence(
                withPriorityAndHandlerOf(registry, task, schedule),
                changed,
                task.signature(),
                task.retry().maxAttempts());
    }

    /** Returns a text that covers all values that {@link #applySettings} writes. Nodes with equal texts must not overwrite each other. */
    String describeSettings(TaskDefinition task) {
        return task.timings() + " " + task.misfire() + " " + task.signature() + " "
                + task.retry().maxAttempts() + " " + task.flow().priority() + " "
                + HandlerReference.describe(registry, task);
    }

    /**
     * Finds the {@code @Scheduled} schedule that is stored under a name, following references from other names. Completes an unfinished
     * move, because the node that started the move may have died.
     *
     * @param task the task of this node that the schedule belongs to, or null
     * @param records returns the record of a name, or null
     */
    Optional<TaskRecord> resolve(
            @Nullable TaskDefinition task, String name, Function<String, @Nullable TaskRecord> records) {
        TaskRecord record = records.apply(name);
        for (int i = 0; record != null && i < MAX_REFERENCES; i++) {
            String movedTo = declarations(record).movedTo();
            if (movedTo == null) {
                return Optional.of(record).filter(found -> found.recurrence() != null);
            }
            if (task != null && !registry.find(movedTo).orElse(task).equals(task)) {
                break; // This version uses the former name for a new task.
            }
            TaskRecord target = records.apply(movedTo);
            String sourceId = record.id();
            record = target != null && isMoving(record, target)
                    ? updater.apply(target.id(), current -> completeMove(sourceId, current))
                            .orElse(null)
                    : target;
        }
        return Optional.empty();
    }

    private TaskRecord completeMove(String sourceId, TaskRecord target) {
        for (TaskRecord source : store.find(List.of(sourceId))) {
            if (isMoving(source, target)) {
                Declarations arrived =
                        declarations(source).withMove(null, declarations(source).moves());
                TaskRecord moved = Transitions.withStateOf(target, DeclaredSchedules.withDeclarations(source, arrived));
                return delayAfterLostRun(Transitions.reactivate(moved, store.now()));
            }
        }
        return target;
    }

    /** Returns whether the source already refers to the target, but the target has not received the state of the schedule yet. */
    private static boolean isMoving(TaskRecord source, TaskRecord target) {
        return target.task().equals(declarations(source).movedTo())
                && declarations(target).movedTo() != null
                && declarations(target).moves() < declarations(source).moves();
    }

    // Checks by the node that executes a run

    /**
     * Decides whether a claimed run may start, and reports a missed run. Called just before the task's method.
     *
     * @return the change to store instead of calling the method; null if the method is to be called, as for every ordinary durable task
     */
    @Nullable
    UnaryOperator<TaskRecord> replacementStep(TaskRecord run) {
        Recurrence schedule = Recurrence.ofNullable(run);
        if (schedule == null && run.recurrence() != null) {
            return record -> Transitions.park(
                    record, store.now(), "The recurrence is corrupt. Delete the record from the task store.");
        }
        if (schedule == null) {
            // A task with a schedule's idempotency key but without a recurrence is a schedule that was removed after
            // the claim.
            return isSchedule(run) ? record -> Transitions.skipRun(record, store.now()) : null;
        }
        if (KEY.equals(run.key()) && !isDeclared(schedule.declarations())) {
            // The schedule is about to become dormant.
            return record -> Transitions.release(record, store.now().plusSeconds(1));
        }
        Instant now = store.now();
        Instant startable = startableSince(run, schedule.next());
        if (run.dueAt().isAfter(startable)
                && registry.find(run.task()).map(TaskDefinition::then).isPresent()) {
            startable = run.dueAt(); // The run was postponed until the batch of the previous run had finished.
        }
        if (TaskRuns.runAttempt(run) > 1
                || schedule.isManualRun()
                || startable.plus(Recurrence.MISFIRE_THRESHOLD).isAfter(now)) {
            return null;
        }
        int times = schedule.countPassedTimes(now);
        boolean skips = schedule.misfire() == Misfire.SKIP;
        log.warn(
                "Task {} missed its scheduled time {}: no node could start the run for {}. {}",
                run.task(),
                schedule.next().atZone(schedule.zone()),
                Durations.format(Duration.between(startable, now).withNanos(0)),
                skips
                        ? "The run is skipped"
                        : schedule.misfire() == Misfire.RUN_ONCE && times > 1
                                ? "The run starts now and also covers " + (times - 1) + " later scheduled times"
                                : "The run starts now");
        onMissed.accept(new ScheduleMissedEvent(
                registry.currentName(run.task()), idOf(run), schedule.next(), times, schedule.misfire()));
        return skips ? record -> Transitions.skipRun(record, store.now()) : null;
    }

    /** Returns whether the record belongs to a schedule, even if the schedule was removed. */
    static boolean isSchedule(TaskRecord record) {
        return KEY.equals(record.key()) || String.valueOf(record.key()).startsWith(KEY + " ");
    }

    /** Returns whether a live node declares the schedule. Reads the store only if this node does not declare the schedule. */
    private boolean isDeclared(Declarations declarations) {
        return declarations.hasNode(Set.of(cluster.view().self().incarnation()))
                || declarations.hasNode(DeclaredSchedules.readLiveIncarnations(store));
    }

    /**
     * Returns the time from which the run could have started. Waiting for the previous run does not make a run missed, unless the previous
     * run was lost, because then no node was executing the schedule.
     */
    private static Instant startableSince(TaskRecord run, Instant planned) {
        Instant startable = planned;
        boolean followsInterruptedAttempt = false;
        for (TaskAttempt attempt : run.attempts()) {
            Instant end = attempt.endedAt();
            if (followsInterruptedAttempt
                    && end != null
                    && attempt.startedAt().isAfter(startable.plus(Recurrence.MISFIRE_THRESHOLD))) {
                // No node was there to continue the interrupted run, so none could start this run either.
                return startable;
            }
            followsInterruptedAttempt = attempt.wasInterruptedOrLost();
            if (end != null && end.isAfter(planned)) {
                if (attempt.end() == TaskAttempt.End.LOST) {
                    return planned;
                }
                startable = end;
            }
        }
        return startable;
    }

    // Operations for the application and for operators

    /** Stores a schedule of a durable task, or changes the schedule with the same id. Writes nothing if the schedule is unchanged. */
    public HaSchedule put(TaskDefinition task, String id, Timing timing, String arguments) {
        Instant now = store.now();
        Recurrence initial =
                Recurrence.create(List.of(timing), ZoneId.systemDefault(), task.misfire(), arguments, now, null);
        List<TaskRecord> stored = findStored(task.name(), id);
        // After a rollback, the old version does not find the schedule under the new name, and stores a duplicate.
        stored.stream().skip(1).forEach(this::endSchedule);
        TaskRecord existing = stored.isEmpty() ? submit(task, id, initial, now) : stored.get(0);
        checkTaskKey(task, existing, initial);
        UnaryOperator<TaskRecord> step = putStep(task, initial, now);
        if (step.apply(existing).equals(existing)) {
            return view(existing);
        }
        log.info("Schedule {} now has these timings: {}", task, initial.timings());
        return view(updater.apply(existing.id(), step).orElse(existing));
    }

    /**
     * Returns the result that {@link #put} will have after the open transaction has committed. A new schedule is already inserted here if
     * the store can join the transaction.
     */
    HaSchedule prepare(TaskDefinition task, String id, Timing timing, String arguments) {
        Instant now = store.now();
        Recurrence initial =
                Recurrence.create(List.of(timing), ZoneId.systemDefault(), task.misfire(), arguments, now, null);
        TaskRecord existing = findStored(task.name(), id).stream()
                .findFirst()
                .orElseGet(() -> store.joinsTransaction()
                        ? submit(task, id, initial, now)
                        : record(task, task.name(), key(id), initial, now));
        checkTaskKey(task, existing, initial);
        return view(putStep(task, initial, now).apply(existing));
    }

    /** The store cannot change the key of a record, and the runs would otherwise count for the limit of another key. */
    private void checkTaskKey(TaskDefinition task, TaskRecord schedule, Recurrence wanted) {
        String taskKey = taskKey(task, wanted);
        if (taskKey == null || taskKey.equals(schedule.flow().key())) {
            return;
        }
        if (schedule.flow().key() != null) {
            throw new IllegalArgumentException(
                    "Schedule '" + idOf(schedule) + "' of task " + task
                            + " is not changed, because this id was stored with another @TaskKey argument. Use one id for each key.");
        }
        log.warn(
                "Schedule '{}' of task {} was stored before the task had a @TaskKey, so its runs count for no key in a limit."
                        + " Remove the schedule, and store it under another id",
                idOf(schedule),
                task);
    }

    private TaskRecord submit(TaskDefinition task, String id, Recurrence initial, Instant now) {
        String name = task.mostCommonName(cluster.view().members());
        return store.submit(List.of(record(task, name, key(id), initial, now))).get(0);
    }

    private UnaryOperator<TaskRecord> putStep(TaskDefinition task, Recurrence initial, Instant now) {
        return record -> {
            // A run that started before the schedule was removed must not count as the run for the first planned time.
            TaskRecord schedule = record.recurrence() != null
                    ? record
                    : Transitions.withRecurrence(
                            record, record.state() == TaskState.RUNNING ? initial.withManualRun(now) : initial);
            return applySettings(task, schedule, initial.timings(), initial.arguments(), now);
        };
    }

    public Optional<HaSchedule> find(String task, String id) {
        return record(task, id).map(record -> view(record, task));
    }

    /** Lists the schedules, those of {@code @Scheduled} first. */
    public List<HaSchedule> list(int atMost) {
        Map<String, HaSchedule> schedules = new LinkedHashMap<>();
        Set<String> paused = store.paused();
        for (TaskDefinition task : registry.all()) {
            if (task.hasStorableSchedule()) {
                record(task.name(), "")
                        .ifPresent(record -> schedules.put(record.id(), view(record, task.name(), paused)));
            }
        }
        List<TaskRecord> stored = store.schedules(atMost);
        long dormant = stored.stream().filter(TaskRecord::hasDormantSignature).count();
        if (dormant > 0 && stored.size() == atMost) {
            // Dormant records are not listed, and must not shorten the page. There is at most one for each name.
            stored = store.schedules(atMost + store.waiting().size());
        }
        stored.stream()
                .filter(Schedules::isActive)
                .forEach(record -> schedules.putIfAbsent(record.id(), view(record, record.task(), paused)));
        return schedules.values().stream().limit(atMost).toList();
    }

    /** Removes a schedule that {@link #put} has stored. Returns empty if there was none. */
    public Optional<HaSchedule> remove(String task, String id) {
        List<TaskRecord> ended =
                findStored(task, id).stream().filter(this::endSchedule).toList();
        return ended.stream().findFirst().map(this::view);
    }

    private boolean endSchedule(TaskRecord schedule) {
        return updater.apply(schedule.id(), found -> Transitions.endSchedule(found, store.now()))
                .isPresent();
    }

    /**
     * Starts an additional run. Without a time, a run that waits for another attempt continues now instead.
     *
     * @param time the scheduled time of the run; null for now
     * @return empty if there is no such schedule
     * @throws IllegalArgumentException if the time is in the future
     * @throws IllegalStateException if another run is in progress or waits to start
     */
    public Optional<HaSchedule> run(String task, String id, @Nullable Instant time) {
        Instant now = store.now();
        if (time != null && time.isAfter(now)) {
            throw new IllegalArgumentException("The time " + time + " is in the future; the current time is " + now
                    + ". Give a past time, or omit the time.");
        }
        Optional<HaSchedule> started = update(task, id, record -> {
            if (time != null && TaskRuns.hasRunInProgress(record)) {
                throw new IllegalTransitionException(record + " has a run in progress");
            }
            return Transitions.triggerRun(record, time != null ? time : now, now);
        });
        TaskRecord busySchedule = started.isEmpty() ? record(task, id).orElse(null) : null;
        if (busySchedule != null) {
            String state = busySchedule.state().isHeld()
                    ? "is in progress"
                    : isPaused(task, store.paused()) ? "waits until the task is resumed" : "waits to start";
            throw new IllegalStateException(
                    "The run for " + TaskRuns.scheduledTime(busySchedule).orElseThrow() + " " + state
                            + ", and runs do not overlap. Try again when that run has finished.");
        }
        return started;
    }

    /**
     * Cancels the current run. The schedule continues with its next time.
     *
     * @return empty if there is no such schedule
     * @throws IllegalStateException if no run is in progress
     */
    public Optional<HaSchedule> cancelRun(String task, String id) {
        return update(task, id, record -> {
            if (!TaskRuns.hasRunInProgress(record)) {
                throw new IllegalStateException("No run is in progress. To prevent the next run, pause the schedule.");
            }
            return Transitions.cancel(record, store.now());
        });
    }

    /** Dismisses the unresolved failure of one schedule, if it has one. Returns empty if there is no such schedule. */
    public Optional<HaSchedule> dismiss(String task, String id) {
        return update(task, id, record -> record.failedAt() == null ? record : Transitions.dismissFailure(record));
    }

    /** Returns the summaries of the task's schedules among the unresolved failures that the status counts. */
    List<TaskRecord> failedRecords(String task) {
        List<String> ids = store.failedRuns(TaskFailures.CAP).stream()
                .filter(run -> registry.names(task).contains(run.task()))
                .map(FailedRun::id)
                .toList();
        return store.summaries(ids).stream()
                .filter(TaskRecord::belongsToSchedule)
                .toList();
    }

    /** Lists the schedules of a task that have an unresolved failure. */
    public List<HaSchedule> failed(String task) {
        Set<String> paused = store.paused();
        return failedRecords(task).stream()
                .filter(Schedules::isActive)
                .map(record -> view(record, task, paused))
                .toList();
    }

    /** Overrides the timings of the application, or with null restores them. Returns empty if there is no such schedule. */
    public Optional<HaSchedule> override(String task, String id, @Nullable Timing timing) {
        if (timing == null) {
            return changeRecurrence(task, id, (schedule, inRun) -> schedule.withoutOverride(store.now(), inRun));
        }
        return changeRecurrence(task, id, (schedule, inRun) -> schedule.withOverride(timing, store.now(), inRun));
    }

    /** Pauses or resumes one schedule; a run in progress finishes. Returns empty if there is no such schedule. */
    public Optional<HaSchedule> pause(String task, String id, boolean pause) {
        return changeRecurrence(task, id, (schedule, inRun) -> schedule.withPaused(pause));
    }

    private Optional<HaSchedule> changeRecurrence(
            String task, String id, BiFunction<Recurrence, Boolean, Recurrence> step) {
        return update(task, id, record -> {
            Recurrence changed = step.apply(Recurrence.of(record), TaskRuns.hasRunInProgress(record));
            return delayAfterLostRun(Transitions.withRecurrence(record, changed));
        });
    }

    /**
     * Delays the next run until the lease has passed if the last run was lost. New timings must not shorten this delay, because the lost
     * node may still be executing the run.
     */
    TaskRecord delayAfterLostRun(TaskRecord schedule) {
        TaskAttempt last = TaskRuns.lastAttempt(schedule);
        Instant lost = last != null && last.end() == TaskAttempt.End.LOST ? last.endedAt() : null;
        return lost != null && TaskRuns.runAttempt(schedule) == 0
                ? Transitions.delayUntil(schedule, lost.plus(lease))
                : schedule;
    }

    private Optional<HaSchedule> update(String task, String id, UnaryOperator<TaskRecord> step) {
        return record(task, id)
                .flatMap(record -> updater.apply(record.id(), current -> {
                    if (current.recurrence() == null || current.hasDormantSignature()) {
                        throw new IllegalTransitionException(current + " has ended");
                    }
                    return step.apply(current);
                }))
                .map(record -> view(record, task));
    }

    /** Returns the record of a schedule. */
    public Optional<TaskRecord> record(String task, String id) {
        if (!id.isEmpty()) {
            return findStored(task, id).stream().findFirst();
        }
        TaskDefinition localTask = registry.find(task).orElse(null);
        return registry.names(task).stream()
                .flatMap(name ->
                        resolve(localTask, name, any -> store.find(any, KEY).orElse(null)).stream())
                .filter(Schedules::isActive)
                .findFirst();
    }

    private static boolean isActive(TaskRecord schedule) {
        return !schedule.hasDormantSignature() && Recurrence.ofNullable(schedule) != null;
    }

    /**
     * Returns the schedules with this id under all names of the task. Former names come first, because more nodes can claim those records.
     */
    private List<TaskRecord> findStored(String task, String id) {
        return registry.names(task).stream()
                .flatMap(name -> store.find(name, key(id)).stream())
                .filter(record -> record.recurrence() != null)
                .sorted(Comparator.comparing(record -> record.task().equals(registry.currentName(task))))
                .toList();
    }

    private static String key(String id) {
        return id.isEmpty() ? KEY : KEY + " " + id;
    }

    /** Returns the id of a schedule among the schedules of its task. */
    public static String idOf(TaskRecord schedule) {
        String key = String.valueOf(schedule.key());
        return key.length() > KEY.length() ? key.substring(KEY.length() + 1) : "";
    }

    public HaSchedule view(TaskRecord record) {
        return view(record, record.task());
    }

    private HaSchedule view(TaskRecord record, String task) {
        return view(record, task, store.paused());
    }

    private boolean isPaused(String task, Set<String> pausedTasks) {
        return registry.names(task).stream().anyMatch(pausedTasks::contains);
    }

    private HaSchedule view(TaskRecord record, String task, Set<String> pausedTasks) {
        Recurrence schedule = Recurrence.ofNullable(record);
        if (schedule == null) {
            throw new IllegalArgumentException(record + " is not a schedule");
        }
        TaskAttempt last = TaskRuns.lastAttempt(record);
        return new HaSchedule(
                registry.currentName(task),
                idOf(record),
                schedule.timings(),
                schedule.declared(),
                schedule.misfire(),
                record.state(),
                schedule.next(),
                record.dueAt(),
                last == null
                        ? null
                        : new HaSchedule.Run(
                                last.nodeId(),
                                last.startedAt(),
                                last.endedAt(),
                                last.end() == null ? null : last.end().name(),
                                last.error()),
                TaskRuns.finishedRuns(record),
                record.failedAt(),
                schedule.totals(),
                schedule.paused() || isPaused(task, pausedTasks));
    }
}

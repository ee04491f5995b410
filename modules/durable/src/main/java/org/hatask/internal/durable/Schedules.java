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
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.spi.TaskAttempt;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the schedules of the cluster. Each schedule is one durable task with a {@link Recurrence}, and the node that claims it
 * first runs it. {@link DeclaredSchedules} stores those of {@code @Scheduled}. Thread-safe; all state is in the store.
 */
public final class Schedules {

    private static final Logger log = LoggerFactory.getLogger(Schedules.class);

    /** Before the id of a schedule in its idempotency key. */
    static final String KEY = "@scheduled";

    /** Ends a walk along references that damaged records have made circular. */
    private static final int MAX_REFERENCES = 16;

    private final TaskStore store;
    private final TaskRegistry registry;
    private final ClusterState cluster;
    private final ArgumentCodec codec;
    private final Supplier<String> ids;
    private final Duration lease;
    private final TaskUpdater updater;
    private final Consumer<ScheduleMissedEvent> onMissed;

    /** Changes a task, and retries on a conflict. Returns empty if there is none, or the step throws {@link IllegalTransitionException}. */
    interface TaskUpdater {
        Optional<TaskRecord> apply(String taskId, UnaryOperator<TaskRecord> step);
    }

    /**
     * @param ids gives new ones
     * @param lease for how long a node that was lost may go on with its run
     * @param missed told of what nobody could begin in time
     */
    Schedules(
            TaskStore store,
            TaskRegistry registry,
            ClusterState cluster,
            ArgumentCodec codec,
            Supplier<String> ids,
            Duration lease,
            TaskUpdater change,
            Consumer<ScheduleMissedEvent> missed) {
        this.store = store;
        this.registry = registry;
        this.cluster = cluster;
        this.codec = codec;
        this.ids = ids;
        this.lease = lease;
        this.updater = change;
        this.onMissed = missed;
    }

    // ---- declared by the application

    Recurrence newRecurrence(TaskDefinition task, Instant now) {
        String arguments = new String(codec.writeArguments(task, new Object[0]), StandardCharsets.UTF_8);
        return Recurrence.create(
                task.timings(), ZoneId.systemDefault(), task.misfire(), arguments, now, task.initialDelay());
    }

    TaskRecord record(TaskDefinition task, String name, String key, Recurrence recurrence, Instant now) {
        return Transitions.newSchedule(
                ids.get(),
                name,
                task.signature(),
                recurrence,
                now,
                cluster.view().self().id(),
                key,
                task.retry().maxAttempts());
    }

    /** Applies the settings of the task to a stored schedule. */
    static TaskRecord applySettings(
            TaskDefinition task, TaskRecord schedule, List<Timing> timings, String arguments, Instant now) {
        return Transitions.withRecurrence(
                schedule,
                Recurrence.of(schedule)
                        .withDeclaredSettings(
                                timings, task.misfire(), arguments, now, TaskRuns.hasRunInProgress(schedule)),
                task.signature(),
                task.retry().maxAttempts());
    }

    /** Describes everything that {@link #applySettings} writes. Nodes with equal descriptions must not overwrite each other. */
    static String describeSettings(TaskDefinition task) {
        return task.timings() + " " + task.misfire() + " " + task.signature() + " "
                + task.retry().maxAttempts();
    }

    /**
     * Finds the schedule of {@code @Scheduled} that is stored under a name, or to which the name refers. Completes a move that is half
     * done, because the node that started it may have died.
     *
     * @param task the task of this node whose schedule is wanted, or null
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
        return store.find(List.of(sourceId)).stream()
                .filter(source -> isMoving(source, target))
                .map(source -> Transitions.reactivate(
                        Transitions.withStateOf(
                                target,
                                DeclaredSchedules.withDeclarations(
                                        source,
                                        declarations(source)
                                                .withMove(
                                                        null,
                                                        declarations(source).moves()))),
                        store.now()))
                .map(this::delayAfterLostRun)
                .findFirst()
                .orElse(target);
    }

    private static boolean isMoving(TaskRecord source, TaskRecord target) {
        return target.task().equals(declarations(source).movedTo())
                && declarations(target).movedTo() != null
                && declarations(target).moves() < declarations(source).moves();
    }

    // ---- by whoever executes a run

    /**
     * Asked before the method is called.
     *
     * @return what becomes of the run instead; null when it is to go on, as of any task that is no schedule
     */
    @Nullable
    UnaryOperator<TaskRecord> replacementStep(TaskRecord run) {
        Recurrence schedule = Recurrence.ofNullable(run);
        if (schedule == null) {
            boolean wasRemoved =
                    KEY.equals(run.key()) || String.valueOf(run.key()).startsWith(KEY + " ");
            return wasRemoved ? record -> Transitions.skipRun(record, store.now()) : null;
        }
        if (KEY.equals(run.key()) && !isDeclared(schedule.declarations())) {
            return record -> Transitions.release(record, store.now().plusSeconds(1)); // It is about to end.
        }
        Instant now = store.now();
        Instant free = startableSince(run, schedule.next());
        if (TaskRuns.runAttempt(run) > 1
                || schedule.isManualRun()
                || free.plus(Recurrence.MISFIRE_THRESHOLD).isAfter(now)) {
            return null;
        }
        int times = schedule.countPassedTimes(now);
        boolean skips = schedule.misfire() == Misfire.SKIP;
        log.warn(
                "Task {}, planned for {}, could not begin for {} s. {}",
                run.task(),
                schedule.next().atZone(schedule.zone()),
                Duration.between(free, now).toSeconds(),
                skips
                        ? "That time is left out"
                        : schedule.misfire() == Misfire.RUN_ONCE && times > 1
                                ? "This run makes up for " + (times - 1) + " later times, too"
                                : "It runs now");
        onMissed.accept(new ScheduleMissedEvent(
                registry.currentName(run.task()), idOf(run), schedule.next(), times, schedule.misfire()));
        return skips ? record -> Transitions.skipRun(record, store.now()) : null;
    }

    /** Returns whether a living node declares the schedule. Reads the store only if this node is not one of them. */
    private boolean isDeclared(Declarations declarations) {
        return declarations.hasNode(Set.of(cluster.view().self().incarnation()))
                || declarations.hasNode(DeclaredSchedules.readLiveIncarnations(store));
    }

    /** A planned time that waits for the run before it is not missed, unless that run was lost: then it waited for nobody. */
    private static Instant startableSince(TaskRecord run, Instant planned) {
        Instant free = planned;
        boolean continues = false;
        for (TaskAttempt attempt : run.attempts()) {
            Instant end = attempt.endedAt();
            if (continues && end != null && attempt.startedAt().isAfter(free.plus(Recurrence.MISFIRE_THRESHOLD))) {
                // No node was there to continue the interrupted run, so none could start this run either.
                return free;
            }
            continues = attempt.wasCutShort();
            if (end != null && end.isAfter(planned)) {
                if (attempt.end() == TaskAttempt.End.LOST) {
                    return planned;
                }
                free = end;
            }
        }
        return free;
    }

    // ---- for the application and operators

    /** Stores a schedule of a durable task, or changes the one with the same id. Writes nothing if it is unchanged. */
    public HaSchedule put(TaskDefinition task, String id, Timing timing, String arguments) {
        Instant now = store.now();
        Recurrence fresh =
                Recurrence.create(List.of(timing), ZoneId.systemDefault(), task.misfire(), arguments, now, null);
        List<TaskRecord> stored = findStored(task.name(), id);
        // An old version that has returned does not see a schedule under the new name, and stores a second one.
        stored.stream().skip(1).forEach(this::endSchedule);
        TaskRecord kept = stored.isEmpty() ? submit(task, id, fresh, now) : stored.get(0);
        UnaryOperator<TaskRecord> step = putStep(task, fresh, now);
        if (step.apply(kept).equals(kept)) {
            return view(kept);
        }
        log.info("Schedule {} is now: {}", task, fresh.timings());
        return view(updater.apply(kept.id(), step).orElse(kept));
    }

    /**
     * Returns what {@link #put} will return after the open transaction has committed. A new schedule is already inserted in that
     * transaction if the store can join it.
     */
    HaSchedule prepare(TaskDefinition task, String id, Timing timing, String arguments) {
        Instant now = store.now();
        Recurrence fresh =
                Recurrence.create(List.of(timing), ZoneId.systemDefault(), task.misfire(), arguments, now, null);
        TaskRecord kept = findStored(task.name(), id).stream()
                .findFirst()
                .orElseGet(() -> store.joinsTransaction()
                        ? submit(task, id, fresh, now)
                        : record(task, task.name(), key(id), fresh, now));
        return view(putStep(task, fresh, now).apply(kept));
    }

    private TaskRecord submit(TaskDefinition task, String id, Recurrence fresh, Instant now) {
        String name = task.mostCommonName(cluster.view().members());
        return store.submit(List.of(record(task, name, key(id), fresh, now))).get(0);
    }

    private static UnaryOperator<TaskRecord> putStep(TaskDefinition task, Recurrence fresh, Instant now) {
        return record -> {
            // A run from before the schedule was removed is not the run of the first planned time.
            TaskRecord schedule = record.recurrence() != null
                    ? record
                    : Transitions.withRecurrence(
                            record, record.state() == TaskState.RUNNING ? fresh.withManualRun(now) : fresh);
            return applySettings(task, schedule, fresh.timings(), fresh.arguments(), now);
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
                .filter(record -> !record.hasDormantSignature())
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
            throw new IllegalArgumentException(
                    "The time " + time + " is in the future: it is " + now + " now. Give a past time, or none.");
        }
        Optional<HaSchedule> started = updater(task, id, record -> {
            if (time != null && TaskRuns.hasRunInProgress(record)) {
                throw new IllegalTransitionException(record + " has a run in progress");
            }
            return Transitions.triggerRun(record, time != null ? time : now, now);
        });
        TaskRecord busy = started.isEmpty() ? record(task, id).orElse(null) : null;
        if (busy != null) {
            String state = busy.state().isHeld()
                    ? "is in progress"
                    : isPaused(task, store.paused()) ? "waits until the task is resumed" : "waits to start";
            throw new IllegalStateException(
                    "The run for " + TaskRuns.scheduledTime(busy).orElseThrow() + " " + state
                            + ", and runs do not overlap. Try again when it has finished.");
        }
        return started;
    }

    /** Overrides the timings of the application, or with null restores them. Returns empty if there is no such schedule. */
    public Optional<HaSchedule> override(String task, String id, @Nullable Timing timing) {
        return changeRecurrence(
                task,
                id,
                (schedule, inRun) -> timing == null
                        ? schedule.withoutOverride(store.now(), inRun)
                        : schedule.withOverride(timing, store.now(), inRun));
    }

    /** Pauses or resumes one schedule; a run in progress finishes. Returns empty if there is no such schedule. */
    public Optional<HaSchedule> pause(String task, String id, boolean pause) {
        return changeRecurrence(task, id, (schedule, inRun) -> schedule.withPaused(pause));
    }

    private Optional<HaSchedule> changeRecurrence(
            String task, String id, BiFunction<Recurrence, Boolean, Recurrence> step) {
        return updater(
                task,
                id,
                record -> delayAfterLostRun(Transitions.withRecurrence(
                        record, step.apply(Recurrence.of(record), TaskRuns.hasRunInProgress(record)))));
    }

    /** Other times do not shorten the wait for a node that may still be in the last run. */
    TaskRecord delayAfterLostRun(TaskRecord schedule) {
        List<TaskAttempt> attempts = schedule.attempts();
        TaskAttempt last = attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
        Instant lost = last != null && last.end() == TaskAttempt.End.LOST ? last.endedAt() : null;
        return lost != null && TaskRuns.runAttempt(schedule) == 0
                ? Transitions.delayUntil(schedule, lost.plus(lease))
                : schedule;
    }

    private Optional<HaSchedule> updater(String task, String id, UnaryOperator<TaskRecord> step) {
        return record(task, id)
                .flatMap(record -> updater.apply(record.id(), current -> {
                    if (current.recurrence() == null || current.hasDormantSignature()) {
                        throw new IllegalTransitionException(current + " has ended");
                    }
                    return step.apply(current);
                }))
                .map(record -> view(record, task));
    }

    private Optional<TaskRecord> record(String task, String id) {
        if (!id.isEmpty()) {
            return findStored(task, id).stream().findFirst();
        }
        TaskDefinition own = registry.find(task).orElse(null);
        return registry.names(task).stream()
                .flatMap(name -> resolve(own, name, any -> store.find(any, KEY).orElse(null)).stream())
                .filter(record -> !record.hasDormantSignature())
                .findFirst();
    }

    /** Returns the schedules with this id under all names of the task. Those under former names come first, as more nodes see them. */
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

    private static String idOf(TaskRecord schedule) {
        String key = String.valueOf(schedule.key());
        return key.length() > KEY.length() ? key.substring(KEY.length() + 1) : "";
    }

    private HaSchedule view(TaskRecord record) {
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
            throw new IllegalArgumentException(record + " is no schedule");
        }
        TaskAttempt last = record.attempts().isEmpty()
                ? null
                : record.attempts().get(record.attempts().size() - 1);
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
                schedule.totals(),
                schedule.paused() || isPaused(task, pausedTasks));
    }
}

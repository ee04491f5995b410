package org.hatask.durable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.hatask.HaSchedule;
import org.hatask.Misfire;
import org.hatask.ScheduleMissedEvent;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.cluster.ClusterState;
import org.hatask.cluster.Mastership;
import org.hatask.cluster.Node;
import org.hatask.execute.ArgumentCodec;
import org.hatask.execute.TaskDefinition;
import org.hatask.execute.TaskRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The schedules of the cluster. Each is one durable task that waits for its next planned time instead of ending, see
 * {@link Recurrence}: nobody need fire it, and whoever takes it first runs it. What {@code @Scheduled} says each node puts there when it
 * starts, under a key that all share; the node that started last is right, so that an upgrade brings its times and taking it back brings
 * the old ones. Remembers whether that is done, and what epoch it has looked after, both for the one thread that looks after them.
 */
public final class Schedules {

    private static final Logger log = LoggerFactory.getLogger(Schedules.class);

    /** Before the id of a schedule in its idempotency key. */
    static final String KEY = "@scheduled";

    /** For so long nodes of the former version may still take what this one no longer schedules. */
    private static final Duration LEFT_BEHIND = Duration.ofMinutes(1);

    private final TaskStore store;
    private final TaskRegistry registry;
    private final ClusterState cluster;
    private final Mastership mastership;
    private final ArgumentCodec codec;
    private final Supplier<String> ids;
    private final Duration lease;
    private final Change change;
    private final Consumer<ScheduleMissedEvent> missed;
    private volatile boolean declared;
    private long epoch;

    /** Changes a task, as often as somebody else is quicker; empty when there is none or the step cannot be made. */
    interface Change {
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
            Mastership mastership,
            ArgumentCodec codec,
            Supplier<String> ids,
            Duration lease,
            Change change,
            Consumer<ScheduleMissedEvent> missed) {
        this.store = store;
        this.registry = registry;
        this.cluster = cluster;
        this.mastership = mastership;
        this.codec = codec;
        this.ids = ids;
        this.lease = lease;
        this.change = change;
        this.missed = missed;
    }

    // ---- what the application declares

    /** Makes what {@code @Scheduled} says here that of the cluster, unless that has been done. */
    void declare() {
        if (declared) {
            return;
        }
        Instant now = store.now();
        for (TaskDefinition task : planned()) {
            Recurrence kept = keep(task, KEY, beginning(task, now), now).recurrence();
            if (kept != null) {
                warnOfZones(task, kept);
            }
        }
        declared = true;
    }

    /** Any thread may ask. */
    boolean hasDeclared() {
        return declared;
    }

    private List<TaskDefinition> planned() {
        return registry.all().stream().filter(TaskDefinition::isPlanned).toList();
    }

    private Recurrence beginning(TaskDefinition task, Instant now) {
        return Recurrence.beginning(
                task.timings(), ZoneId.systemDefault(), task.misfire(), json(task), now, task.initialDelay());
    }

    /** The one that is there, or else a new one. A look costs less than a submission, and most are there when a node starts. */
    private TaskRecord findOrSubmit(TaskDefinition task, String key, Recurrence fresh, Instant now) {
        return store.find(task.name(), key).orElseGet(() -> store.submit(List.of(record(task, fresh, key, now)))
                .get(0));
    }

    /** Makes a schedule what it is to be from now on, and changes nothing where it is that already. */
    private TaskRecord keep(TaskDefinition task, String key, Recurrence fresh, Instant now) {
        TaskRecord kept = findOrSubmit(task, key, fresh, now);
        UnaryOperator<TaskRecord> step = declaring(task, fresh, now);
        if (step.apply(kept).equals(kept)) {
            return kept;
        }
        log.info("Schedule {} is now: {}", task, fresh.timings());
        return change.apply(kept.id(), step).orElse(kept);
    }

    private static UnaryOperator<TaskRecord> declaring(TaskDefinition task, Recurrence fresh, Instant now) {
        return record -> record.recurringAs(
                record.recurrence() == null
                        // A run from before it was removed is not that of the first planned time.
                        ? record.state() == TaskState.RUNNING ? fresh.runningNow(now) : fresh
                        : record.recurrence().declaredAs(fresh.timings(), fresh.misfire(), fresh.arguments(), now),
                task.signature(),
                task.retry().maxAttempts());
    }

    private String json(TaskDefinition task, @Nullable Object... arguments) {
        return new String(codec.writeArguments(task, arguments), StandardCharsets.UTF_8);
    }

    private TaskRecord record(TaskDefinition task, Recurrence recurrence, String key, Instant now) {
        return TaskRecord.recurring(
                ids.get(),
                task.name(),
                task.signature(),
                recurrence,
                now,
                cluster.view().self().id(),
                key,
                task.retry().maxAttempts());
    }

    private static void warnOfZones(TaskDefinition task, Recurrence schedule) {
        ZoneId here = ZoneId.systemDefault();
        if (!schedule.zone().equals(here)
                && task.timings().stream().anyMatch(timing -> timing.cron() != null && timing.zone() == null)) {
            log.warn(
                    "Task {} is scheduled without a zone. The cluster goes on with {}, though this node's is {}: write"
                            + " @Scheduled(zone = \"…\")",
                    task,
                    schedule.zone(),
                    here);
        }
    }

    /**
     * By the master, every now and then: what a wiped store has lost comes back, and what no version schedules any more ends.
     *
     * @param waiting names of the tasks that wait
     */
    void lookAfter(Set<String> waiting) {
        long held = mastership.heldEpoch();
        if (held != 0 && held != epoch) {
            Instant now = store.now();
            planned().forEach(task -> findOrSubmit(task, KEY, beginning(task, now), now));
        }
        epoch = held;
        if (held == 0) {
            return;
        }
        waiting.stream()
                .filter(task -> !isDeclared(task))
                .flatMap(task -> store.find(task, KEY).stream())
                .filter(this::isLeftBehind)
                .forEach(schedule -> change.apply(schedule.id(), record -> record.recurringNoMore(store.now()))
                        .ifPresent(ended -> log.info("Task {} is scheduled no more", ended.task())));
    }

    private boolean isDeclared(String task) {
        return registry.find(task).filter(TaskDefinition::isPlanned).isPresent();
    }

    /** Members say which tasks they have, not which they schedule: that shows only when one is due and nobody takes it. */
    private boolean isLeftBehind(TaskRecord schedule) {
        if (schedule.recurrence() == null) {
            return false;
        }
        String task = schedule.task();
        List<Node> members = cluster.view().members();
        if (!members.isEmpty() && registry.find(task).isEmpty()) {
            return members.stream()
                    .allMatch(node -> node.tasks() != null && !node.tasks().containsKey(task));
        }
        return !schedule.state().isHeld()
                && freeSince(schedule, schedule.dueAt()).plus(LEFT_BEHIND).isBefore(store.now())
                && !store.paused().contains(task);
    }

    // ---- by whoever executes a run

    /**
     * Asked before the method is called.
     *
     * @return what becomes of the run instead; null when it is to go on, as of any task that is no schedule
     */
    @Nullable
    UnaryOperator<TaskRecord> insteadOfRunning(TaskRecord run) {
        Recurrence schedule = run.recurrence();
        if (schedule == null) {
            boolean wasRemoved =
                    KEY.equals(run.key()) || String.valueOf(run.key()).startsWith(KEY + " ");
            return wasRemoved ? record -> record.leftOut(store.now()) : null;
        }
        if (KEY.equals(run.key()) && !isDeclared(run.task())) {
            return record -> record.givenBack(store.now().plusSeconds(1)); // A node of another version has it.
        }
        Instant now = store.now();
        Instant free = freeSince(run, schedule.next());
        if (run.runAttempt() > 1
                || schedule.outOfTurn()
                || free.plus(Recurrence.LATE).isAfter(now)) {
            return null;
        }
        int times = schedule.passed(now);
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
        missed.accept(new ScheduleMissedEvent(run.task(), idOf(run), schedule.next(), times, schedule.misfire()));
        return skips ? record -> record.leftOut(store.now()) : null;
    }

    /** A planned time that waits for the run before it is not missed, unless that run was lost: then it waited for nobody. */
    private static Instant freeSince(TaskRecord run, Instant planned) {
        Instant free = planned;
        for (TaskAttempt attempt : run.attempts()) {
            Instant end = attempt.endedAt();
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

    /** Keeps a schedule of a durable task, in the place of the one with the same id. */
    public HaSchedule put(TaskDefinition task, String id, Timing timing, String arguments) {
        Instant now = store.now();
        Recurrence fresh =
                Recurrence.beginning(List.of(timing), ZoneId.systemDefault(), task.misfire(), arguments, now, null);
        return view(keep(task, key(id), fresh, now));
    }

    /**
     * Returns what {@link #put} will return after the open transaction has committed. A new schedule is already inserted in that
     * transaction if the store can join it.
     */
    HaSchedule prepare(TaskDefinition task, String id, Timing timing, String arguments) {
        Instant now = store.now();
        Recurrence fresh =
                Recurrence.beginning(List.of(timing), ZoneId.systemDefault(), task.misfire(), arguments, now, null);
        TaskRecord kept = store.joinsTransaction()
                ? findOrSubmit(task, key(id), fresh, now)
                : store.find(task.name(), key(id)).orElseGet(() -> record(task, fresh, key(id), now));
        return view(declaring(task, fresh, now).apply(kept));
    }

    public Optional<HaSchedule> find(String task, String id) {
        return record(task, id).map(Schedules::view);
    }

    /** Those of {@code @Scheduled} first. */
    public List<HaSchedule> list(int atMost) {
        List<HaSchedule> schedules = new ArrayList<>();
        planned().forEach(task -> find(task.name(), "").ifPresent(schedules::add));
        store.schedules(atMost).stream()
                .filter(record -> !KEY.equals(record.key()) || !isDeclared(record.task()))
                .map(Schedules::view)
                .forEach(schedules::add);
        return schedules.subList(0, Math.min(atMost, schedules.size()));
    }

    /** Empty when there was none. */
    public Optional<HaSchedule> remove(String task, String id) {
        return record(task, id)
                .filter(record -> change.apply(record.id(), found -> found.recurringNoMore(store.now()))
                        .isPresent())
                .map(Schedules::view);
    }

    /** Empty when there is none, or it runs already. */
    public Optional<HaSchedule> runNow(String task, String id) {
        return change(task, id, record -> record.runningNow(store.now()));
    }

    /** Other times, whatever the application says; null for what that says. Empty when there is none. */
    public Optional<HaSchedule> order(String task, String id, @Nullable Timing timing) {
        return recur(
                task,
                id,
                schedule -> timing == null ? schedule.restored(store.now()) : schedule.ordered(timing, store.now()));
    }

    /** Holds one schedule back, or lets it go on; a run under way ends first. Empty when there is none. */
    public Optional<HaSchedule> pause(String task, String id, boolean pause) {
        return recur(task, id, schedule -> schedule.pausing(pause));
    }

    private Optional<HaSchedule> recur(String task, String id, UnaryOperator<Recurrence> step) {
        return change(task, id, record -> {
            Recurrence schedule = record.recurrence();
            if (schedule == null) {
                throw new IllegalStateException(record + " is no schedule");
            }
            return afterLostRun(record.recurringAs(step.apply(schedule), record.signature(), record.maxAttempts()));
        });
    }

    /** Other times do not shorten the wait for a node that may still be in the last run. */
    private TaskRecord afterLostRun(TaskRecord schedule) {
        List<TaskAttempt> attempts = schedule.attempts();
        TaskAttempt last = attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
        Instant lost = last != null && last.end() == TaskAttempt.End.LOST ? last.endedAt() : null;
        return lost != null && schedule.runAttempt() == 0 ? schedule.notBefore(lost.plus(lease)) : schedule;
    }

    private Optional<HaSchedule> change(String task, String id, UnaryOperator<TaskRecord> step) {
        return record(task, id)
                .flatMap(record -> change.apply(record.id(), step))
                .map(Schedules::view);
    }

    private Optional<TaskRecord> record(String task, String id) {
        return store.find(task, key(id)).filter(record -> record.recurrence() != null);
    }

    private static String key(String id) {
        return id.isEmpty() ? KEY : KEY + " " + id;
    }

    private static String idOf(TaskRecord schedule) {
        String key = String.valueOf(schedule.key());
        return key.length() > KEY.length() ? key.substring(KEY.length() + 1) : "";
    }

    private static HaSchedule view(TaskRecord record) {
        Recurrence schedule = record.recurrence();
        if (schedule == null) {
            throw new IllegalArgumentException(record + " is no schedule");
        }
        TaskAttempt last = record.attempts().isEmpty()
                ? null
                : record.attempts().get(record.attempts().size() - 1);
        return new HaSchedule(
                record.task(),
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
                schedule.paused());
    }
}

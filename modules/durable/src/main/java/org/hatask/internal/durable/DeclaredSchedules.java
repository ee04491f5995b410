package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.Declarations.Declaration;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the stored schedules of {@code @Scheduled} methods in line with the living nodes. In every round a node adds itself to the
 * {@link Declarations} of its schedules and removes the nodes that have no registered worker. Only the nodes of the newest declaration
 * write their settings, so versions do not overwrite each other. A round in which nothing has changed reads twice and writes nothing.
 *
 * <p>A schedule that no living node declares becomes {@linkplain Transitions#makeDormant dormant}, and keeps its state for a node that returns.
 *
 * <p>A renamed task has one record for each name. One of them is the schedule; the others are dormant and refer to it. See ADR 0024.
 *
 * <p>One thread runs the rounds and owns the fields.
 */
final class DeclaredSchedules {

    private static final Logger log = LoggerFactory.getLogger(DeclaredSchedules.class);

    /** How long an ended schedule can continue where it stopped. After that it starts anew, and keeps only an operator's override. */
    static final Duration RESUMABLE_FOR = Duration.ofDays(7);

    private final TaskStore store;
    private final ClusterState cluster;
    private final Schedules schedules;
    private final Schedules.TaskUpdater updater;
    private final List<TaskDefinition> declared;

    /** The ids of the records that a round reads, by task name. */
    private final Map<String, String> ids = new HashMap<>();

    /** The records of the current round, by task name. */
    private final Map<String, TaskRecord> records = new HashMap<>();

    private Set<String> liveIncarnations = Set.of();
    private volatile boolean reconciled;

    /** @param declares whether Spring's scheduling is enabled on this node */
    DeclaredSchedules(
            TaskStore store,
            TaskRegistry registry,
            ClusterState cluster,
            Schedules schedules,
            Schedules.TaskUpdater change,
            boolean declares) {
        this.store = store;
        this.cluster = cluster;
        this.schedules = schedules;
        this.updater = change;
        this.declared = registry.all().stream()
                .filter(task -> declares && task.hasStorableSchedule())
                .toList();
    }

    /** Returns whether a round has stored the declarations of this node. Any thread may call it. */
    boolean hasReconciled() {
        return reconciled;
    }

    /** Includes the schedules of these task names in later rounds, so that they end when no node declares them. */
    void track(Set<String> names) {
        names.stream().filter(name -> !ids.containsKey(name)).forEach(this::read);
    }

    /** Runs one round. */
    void reconcile() {
        records.clear();
        if (ids.isEmpty() && declared.isEmpty()) {
            reconciled = true;
            return;
        }
        store.summaries(ids.values()).stream()
                .filter(record -> record.recurrence() != null)
                .forEach(record -> records.put(record.task(), record));
        ids.keySet().retainAll(records.keySet());
        liveIncarnations = readLiveIncarnations(store);
        if (!liveIncarnations.contains(cluster.view().self().incarnation())) {
            return; // The other nodes would remove this node again until its worker is registered.
        }
        TaskSupervisor.IndependentSteps stages = new TaskSupervisor.IndependentSteps();
        Set<String> own = new HashSet<>();
        declared.forEach(task -> stages.run(() -> own.add(reconcile(task))));
        for (TaskRecord record : List.copyOf(records.values())) {
            if (!own.contains(record.task())) {
                stages.run(() -> retire(record));
            }
        }
        stages.throwIfFailed();
        reconciled = true;
    }

    static Set<String> readLiveIncarnations(TaskStore store) {
        return store.workers().stream().map(WorkerLease::incarnationOf).collect(Collectors.toSet());
    }

    /** Returns the name under which the schedule is stored. */
    private String reconcile(TaskDefinition task) {
        // A version without formerNames creates a second schedule. The oldest one that has not ended continues.
        List<TaskRecord> found = task.names().stream()
                .map(name -> schedules.resolve(task, name, this::cachedOrRead))
                .flatMap(Optional::stream)
                .sorted(Comparator.comparing(TaskRecord::hasDormantSignature)
                        .thenComparing(TaskRecord::submittedAt)
                        .thenComparing(TaskRecord::id))
                .toList();
        TaskRecord before = found.isEmpty() ? create(task, task.name(), null) : found.get(0);
        TaskRecord schedule = update(before, (record, living) -> declare(task, record, living));
        if (schedule.recurrence() == null || declarations(schedule).movedTo() != null) {
            return schedule.task();
        }
        logChanges(task, before, schedule);
        found.stream()
                .filter(other -> !other.id().equals(schedule.id()))
                .forEach(other -> update(other, (record, living) -> merge(record, schedule)));
        for (String name : task.names()) {
            if (cachedOrRead(name) == null) {
                create(task, name, schedule.task());
            }
        }
        String best = declarations(schedule).bestName(schedule.task());
        if (!best.equals(schedule.task()) && task.names().contains(best)) {
            move(task, schedule, best);
        }
        return schedule.task();
    }

    private TaskRecord declare(TaskDefinition task, TaskRecord record, Set<String> living) {
        Recurrence stored = Recurrence.ofNullable(record);
        if (stored == null || stored.declarations().movedTo() != null) {
            return record;
        }
        Instant now = store.now();
        Declaration own = declaration(task);
        Declarations declarations =
                stored.declarations().withDeclaration(own, now).retainNodes(living, now);
        Recurrence recurrence = stored.with(declarations);
        if (record.hasDormantSignature() && hasExpired(stored, now)) {
            recurrence = recurrence.restartAt(now);
        }
        TaskRecord joined = Transitions.reactivate(Transitions.withRecurrence(record, recurrence), now);
        TaskRecord changed = declarations.newest().filter(own::matches).isPresent()
                ? Schedules.applySettings(task, joined, task.timings(), recurrence.arguments(), now)
                : joined;
        return changed.dueAt().equals(record.dueAt()) ? changed : schedules.delayAfterLostRun(changed);
    }

    private Declaration declaration(TaskDefinition task) {
        Node self = cluster.view().self();
        return new Declaration(
                task.names(), self.version(), Schedules.describeSettings(task), List.of(self.incarnation()), null);
    }

    private void logChanges(TaskDefinition task, TaskRecord before, TaskRecord after) {
        Recurrence schedule = Recurrence.of(after);
        if (before.hasDormantSignature()
                || !schedule.timings().equals(Recurrence.of(before).timings())) {
            log.info("Schedule {} is now: {}", task, schedule.timings());
        }
        ZoneId here = ZoneId.systemDefault();
        if (!reconciled
                && !schedule.zone().equals(here)
                && task.timings().stream().anyMatch(timing -> timing.cron() != null && timing.zone() == null)) {
            log.warn(
                    "Task {} is scheduled without a zone. The cluster goes on with {}, though this node's is {}: write"
                            + " @Scheduled(zone = \"…\")",
                    task,
                    schedule.zone(),
                    here);
        }
    }

    /** Stores a new schedule or, with {@code movedTo}, a reference to the schedule. Returns the record of a faster node instead. */
    private TaskRecord create(TaskDefinition task, String name, @Nullable String movedTo) {
        Instant now = store.now();
        Declarations declarations = movedTo == null
                ? Declarations.NONE.withDeclaration(declaration(task), now)
                : Declarations.NONE.withMove(movedTo, 0);
        Recurrence fresh = schedules.newRecurrence(task, now).with(declarations);
        TaskRecord wanted = schedules.record(task, name, Schedules.KEY, fresh, now);
        TaskRecord known = records.get(name);
        TaskRecord kept = store.submit(List.of(movedTo == null ? wanted : Transitions.makeDormant(wanted)))
                .get(0);
        return cache(update(kept, (record, living) -> {
            // The key may belong to a schedule that was removed, or to a reference that leads nowhere.
            boolean unused = record.recurrence() == null
                    || known != null
                            && known.hasDormantSignature()
                            && declarations(known).equals(declarations(record));
            if (!unused) {
                return record;
            }
            TaskRecord again = Transitions.withRecurrence(record, fresh);
            return movedTo == null ? Transitions.reactivate(again, now) : Transitions.makeDormant(again);
        }));
    }

    /** Turns a second schedule of the same task into a reference, unless a node declares the two as different tasks. */
    private TaskRecord merge(TaskRecord other, TaskRecord schedule) {
        // Read again: the other record may be the same schedule after a move.
        Declarations kept = store.find(schedule.task(), Schedules.KEY)
                .map(DeclaredSchedules::declarations)
                .orElse(null);
        if (kept == null
                || kept.movedTo() != null
                || other.recurrence() == null
                || declarations(other).movedTo() != null
                || declarations(other).isOtherTaskThan(kept)) {
            return other;
        }
        return Transitions.makeDormant(withDeclarations(other, Declarations.NONE.withMove(schedule.task(), 0)));
    }

    /** Stops the schedule under its current name. {@link Schedules#resolve} then starts it under the new name, on any node. */
    private void move(TaskDefinition task, TaskRecord schedule, String name) {
        TaskRecord target = cachedOrRead(name);
        if (target == null || declarations(target).movedTo() == null || !mayMove(schedule)) {
            return;
        }
        if (store.paused().contains(schedule.task())) {
            store.pause(name);
        }
        long moves = Math.max(store.now().toEpochMilli(), declarations(target).moves() + 1);
        update(schedule, (record, living) -> {
            Declarations declarations = declarations(record);
            return record.recurrence() != null && declarations.movedTo() == null && mayMove(record)
                    ? Transitions.makeDormant(withDeclarations(
                            record, declarations.withMove(name, Math.max(moves, declarations.moves() + 1))))
                    : record;
        });
        schedules.resolve(task, schedule.task(), this::read);
    }

    /** A move changes the id of a run. So it waits until the run has finished, unless a node cannot claim the run without the move. */
    private static boolean mayMove(TaskRecord schedule) {
        return !schedule.state().isHeld()
                && (!TaskRuns.hasRunInProgress(schedule)
                        || !declarations(schedule).isKnownToAll(schedule.task()));
    }

    /** Handles a record that is not the schedule of a task that this node declares. */
    private void retire(TaskRecord found) {
        String movedTo = declarations(found).movedTo();
        TaskRecord target = movedTo == null ? null : cachedOrRead(movedTo);
        boolean leadsNowhere = movedTo != null && target == null;
        // A node that only dispatches may run while all workers are stopped.
        boolean mayEnd = cluster.view().self().acceptsTasks();
        TaskRecord after = update(found, (record, living) -> {
            Recurrence stored = Recurrence.ofNullable(record);
            Instant now = store.now();
            if (stored == null || record.state().isHeld()) {
                return record;
            }
            if (record.hasDormantSignature()) {
                boolean obsolete = stored.declarations().movedTo() == null
                        ? hasExpired(stored, now) && stored.declared() == null
                        : leadsNowhere;
                if (record.failedAt() != null && target != null && !target.hasDormantSignature()) {
                    return Transitions.dismissFailure(
                            record); // The failure has moved to the new name with the rest of the state.
                }
                return obsolete ? Transitions.endSchedule(record, now) : Transitions.makeDormant(record);
            }
            Declarations declarations = stored.declarations().retainNodes(living, now);
            return mayEnd && declarations.newest().isEmpty()
                    ? Transitions.makeDormant(withDeclarations(record, declarations))
                    : record;
        });
        if (after.hasDormantSignature()
                && !found.hasDormantSignature()
                && declarations(after).movedTo() == null) {
            log.info("Schedule {} has ended, because no living node declares it", found.task());
        }
    }

    private static boolean hasExpired(Recurrence ended, Instant now) {
        return ended.declarations().endedAt().plus(RESUMABLE_FOR).isBefore(now);
    }

    /**
     * Writes the result of the step if it differs from the record. For a write, the living nodes are read again after the record, so that a
     * node that has just added itself does not count as dead.
     */
    private TaskRecord update(TaskRecord record, BiFunction<TaskRecord, Set<String>, TaskRecord> step) {
        return step.apply(record, liveIncarnations).equals(record)
                ? record
                : cache(updater.apply(record.id(), whole -> step.apply(whole, readLiveIncarnations(store)))
                        .orElse(record));
    }

    private @Nullable TaskRecord cachedOrRead(String name) {
        TaskRecord known = records.get(name);
        return known != null ? known : read(name);
    }

    private @Nullable TaskRecord read(String name) {
        return store.find(name, Schedules.KEY)
                .filter(record -> record.recurrence() != null)
                .map(this::cache)
                .orElse(null);
    }

    private TaskRecord cache(TaskRecord record) {
        if (record.recurrence() != null) {
            ids.put(record.task(), record.id());
            records.put(record.task(), record);
        }
        return record;
    }

    static Declarations declarations(TaskRecord record) {
        Recurrence recurrence = Recurrence.ofNullable(record);
        return recurrence == null ? Declarations.NONE : recurrence.declarations();
    }

    static TaskRecord withDeclarations(TaskRecord record, Declarations declarations) {
        return Transitions.withRecurrence(record, Recurrence.of(record).with(declarations));
    }
}

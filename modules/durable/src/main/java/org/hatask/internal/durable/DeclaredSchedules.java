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
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the stored schedules of {@code @Scheduled} methods with the live nodes. In every round a node adds itself to the
 * {@link Declarations} of its schedules and removes the nodes that are no longer live. Only the nodes of the newest declaration write
 * their settings, so versions do not overwrite each other. A round in which nothing has changed makes two reads and no write.
 *
 * <p>The aim is that each method has one schedule in the cluster, with the settings of the newest application version. A node counts as
 * live while it is registered in the task store through its {@link WorkerLease}.
 *
 * <p>A schedule that no live node declares becomes {@linkplain Transitions#makeDormant dormant}. A dormant schedule does not run, but
 * keeps its state in case such a node starts again.
 *
 * <p>A renamed task has one record for each name. One record is the schedule. The other records are dormant references to that record.
 * See ADR 0024.
 *
 * <p>One thread runs the rounds and owns the fields.
 */
final class DeclaredSchedules {

    private static final Logger log = LoggerFactory.getLogger(DeclaredSchedules.class);

    /**
     * How long a dormant schedule can be resumed with its state. After this time the schedule restarts, and keeps only an operator's
     * override.
     */
    static final Duration RESUMABLE_FOR = Duration.ofDays(7);

    private final TaskStore store;
    private final ClusterState cluster;
    private final Schedules schedules;
    private final Schedules.TaskUpdater updater;
    private final List<TaskDefinition> declaredTasks;

    /** The ids of the records that a round reads, by task name. */
    private final Map<String, String> idsByName = new HashMap<>();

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
            Schedules.TaskUpdater updater,
            boolean declares) {
        this.store = store;
        this.cluster = cluster;
        this.schedules = schedules;
        this.updater = updater;
        this.declaredTasks = registry.all().stream()
                .filter(task -> declares && task.hasStorableSchedule())
                .toList();
    }

    /** Returns whether a round has stored the declarations of this node. May be called on any thread. */
    boolean hasReconciled() {
        return reconciled;
    }

    /** Includes the schedules of these task names in later rounds, so that they become dormant when no node declares them. */
    void track(Set<String> names) {
        names.stream().filter(name -> !idsByName.containsKey(name)).forEach(this::read);
    }

    /** Runs one round. */
    void reconcile() {
        records.clear();
        if (idsByName.isEmpty() && declaredTasks.isEmpty()) {
            reconciled = true;
            return;
        }
        store.summaries(idsByName.values()).stream()
                .filter(record -> record.recurrence() != null)
                .forEach(record -> records.put(record.task(), record));
        idsByName.keySet().retainAll(records.keySet());
        liveIncarnations = readLiveIncarnations(store);
        if (!liveIncarnations.contains(cluster.view().self().incarnation())) {
            return; // The other nodes would remove this node again until its worker is registered.
        }
        TaskSupervisor.IndependentSteps steps = new TaskSupervisor.IndependentSteps();
        Set<String> ownNames = new HashSet<>();
        declaredTasks.forEach(task -> steps.run(() -> ownNames.add(reconcile(task))));
        for (TaskRecord record : List.copyOf(records.values())) {
            if (!ownNames.contains(record.task())) {
                steps.run(() -> retire(record));
            }
        }
        steps.throwIfFailed();
        reconciled = true;
    }

    static Set<String> readLiveIncarnations(TaskStore store) {
        return store.workers().stream().map(WorkerLease::incarnationOf).collect(Collectors.toSet());
    }

    /** Reconciles the schedule of one declared task, and returns the name under which the schedule is stored. */
    private String reconcile(TaskDefinition task) {
        // A version without formerNames creates a second schedule. The oldest schedule that is not dormant continues.
        List<TaskRecord> found = task.names().stream()
                .map(name -> schedules.resolve(task, name, this::cachedOrRead))
                .flatMap(Optional::stream)
                .sorted(Comparator.comparing(TaskRecord::hasDormantSignature)
                        .thenComparing(TaskRecord::submittedAt)
                        .thenComparing(TaskRecord::id))
                .toList();
        TaskRecord before = found.isEmpty() ? create(task, task.name(), null) : found.get(0);
        TaskRecord schedule = update(before, (record, liveNodes) -> declare(task, record, liveNodes));
        if (Recurrence.ofNullable(schedule) == null || declarations(schedule).movedTo() != null) {
            return schedule.task();
        }
        logChanges(task, before, schedule);
        found.stream()
                .filter(other -> !other.id().equals(schedule.id()))
                .forEach(other -> update(other, (record, liveNodes) -> merge(record, schedule)));
        for (String name : task.names()) {
            if (cachedOrRead(name) == null) {
                create(task, name, schedule.task());
            }
        }
        String preferredName = declarations(schedule).bestName(schedule.task());
        if (!preferredName.equals(schedule.task()) && task.names().contains(preferredName)) {
            move(task, schedule, preferredName);
        }
        return schedule.task();
    }

    /** Adds the declaration of this node to the schedule, and applies its settings if that declaration is the newest. */
    private TaskRecord declare(TaskDefinition task, TaskRecord record, Set<String> liveNodes) {
        Recurrence stored = Recurrence.ofNullable(record);
        if (stored == null || stored.declarations().movedTo() != null) {
            return record;
        }
        Instant now = store.now();
        Declaration ownDeclaration = declaration(task);
        Declarations declarations =
                stored.declarations().withDeclaration(ownDeclaration, now).retainNodes(liveNodes, now);
        Recurrence recurrence = stored.with(declarations);
        if (record.hasDormantSignature() && hasExpired(stored, now)) {
            recurrence = recurrence.restartAt(now);
        }
        TaskRecord joined = Transitions.reactivate(Transitions.withRecurrence(record, recurrence), now);
        TaskRecord changed =
                declarations.newest().filter(ownDeclaration::matches).isPresent()
                        ? schedules.applySettings(task, joined, task.timings(), recurrence.arguments(), now)
                        : joined;
        return changed.dueAt().equals(record.dueAt()) ? changed : schedules.delayAfterLostRun(changed);
    }

    private Declaration declaration(TaskDefinition task) {
        Node self = cluster.view().self();
        return new Declaration(
                task.names(), self.version(), schedules.describeSettings(task), List.of(self.incarnation()), null);
    }

    private void logChanges(TaskDefinition task, TaskRecord before, TaskRecord after) {
        Recurrence schedule = Recurrence.of(after);
        if (before.hasDormantSignature()
                || !schedule.timings().equals(Recurrence.of(before).timings())) {
            log.info("Schedule {} now has these timings: {}", task, schedule.timings());
        }
        ZoneId localZone = ZoneId.systemDefault();
        if (!reconciled
                && !schedule.zone().equals(localZone)
                && task.timings().stream().anyMatch(timing -> timing.cron() != null && timing.zone() == null)) {
            log.warn(
                    "Task {} is scheduled without a time zone. The cluster keeps using {}, although the default zone of "
                            + "this node is {}. Set @Scheduled(zone = \"…\")",
                    task,
                    schedule.zone(),
                    localZone);
        }
    }

    /**
     * Stores a new schedule or, with {@code movedTo}, a reference to the schedule. If another node was faster, returns the record of that
     * node.
     */
    private TaskRecord create(TaskDefinition task, String name, @Nullable String movedTo) {
        Instant now = store.now();
        Declarations declarations = movedTo == null
                ? Declarations.NONE.withDeclaration(declaration(task), now)
                : Declarations.NONE.withMove(movedTo, 0);
        Recurrence initial = schedules.newRecurrence(task, now).with(declarations);
        TaskRecord wanted = schedules.record(task, name, Schedules.KEY, initial, now);
        TaskRecord known = records.get(name);
        TaskRecord stored = store.submit(List.of(movedTo == null ? wanted : Transitions.makeDormant(wanted)))
                .get(0);
        return cache(update(stored, (record, liveNodes) -> {
            // The idempotency key may belong to a schedule that was removed, or to a reference whose target does not
            // exist.
            boolean unused = record.recurrence() == null
                    || known != null
                            && known.hasDormantSignature()
                            && declarations(known).equals(declarations(record));
            if (!unused) {
                return record;
            }
            TaskRecord reusedRecord = Transitions.withRecurrence(record, initial);
            return movedTo == null ? Transitions.reactivate(reusedRecord, now) : Transitions.makeDormant(reusedRecord);
        }));
    }

    /** Turns a second schedule of the same task into a reference, unless a node declares the two as different tasks. */
    private TaskRecord merge(TaskRecord other, TaskRecord schedule) {
        // Read again: the other record may be the same schedule after a move.
        Declarations stored = store.find(schedule.task(), Schedules.KEY)
                .map(DeclaredSchedules::declarations)
                .orElse(null);
        if (stored == null
                || stored.movedTo() != null
                || other.recurrence() == null
                || declarations(other).movedTo() != null
                || declarations(other).isOtherTaskThan(stored)) {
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
        // Of two records that refer to each other, the one with the higher number holds the state, so this number
        // must exceed that of the target.
        long moves = Math.max(store.now().toEpochMilli(), declarations(target).moves() + 1);
        update(schedule, (record, liveNodes) -> {
            Declarations declarations = declarations(record);
            return record.recurrence() != null && declarations.movedTo() == null && mayMove(record)
                    ? Transitions.makeDormant(withDeclarations(
                            record, declarations.withMove(name, Math.max(moves, declarations.moves() + 1))))
                    : record;
        });
        schedules.resolve(task, schedule.task(), this::read);
    }

    /**
     * Returns whether the schedule may move now. A move changes the id of a run, so the move waits until the run has finished. The
     * exception is a waiting run that some node cannot claim under the current name.
     */
    private static boolean mayMove(TaskRecord schedule) {
        return !schedule.state().isHeld()
                && (!TaskRuns.hasRunInProgress(schedule)
                        || !declarations(schedule).isKnownToAll(schedule.task()));
    }

    /**
     * Handles a record that is not the schedule of a task of this node. Makes the record dormant if no node declares the schedule, and
     * cancels an obsolete dormant record.
     */
    private void retire(TaskRecord found) {
        String movedTo = declarations(found).movedTo();
        TaskRecord target = movedTo == null ? null : cachedOrRead(movedTo);
        boolean dangling = movedTo != null && target == null;
        // A node that only dispatches must not end schedules, because such a node may keep running while all workers
        // are stopped.
        boolean mayEnd = cluster.view().self().acceptsTasks();
        TaskRecord after = update(found, (record, liveNodes) -> {
            Recurrence stored = Recurrence.ofNullable(record);
            Instant now = store.now();
            if (stored == null || record.state().isHeld()) {
                return record;
            }
            if (record.hasDormantSignature()) {
                boolean obsolete = stored.declarations().movedTo() == null
                        ? hasExpired(stored, now) && stored.declared() == null
                        : dangling;
                if (record.failedAt() != null && target != null && !target.hasDormantSignature()) {
                    // The failure has moved to the new name with the rest of the state.
                    return Transitions.dismissFailure(record);
                }
                return obsolete ? Transitions.endSchedule(record, now) : Transitions.makeDormant(record);
            }
            Declarations declarations = stored.declarations().retainNodes(liveNodes, now);
            return mayEnd && declarations.newest().isEmpty()
                    ? Transitions.makeDormant(withDeclarations(record, declarations))
                    : record;
        });
        if (after.hasDormantSignature()
                && !found.hasDormantSignature()
                && declarations(after).movedTo() == null) {
            log.info(
                    "Schedule {} has ended, because no live node declares it. The schedule resumes if a node that"
                            + " declares it starts",
                    found.task());
        }
    }

    private static boolean hasExpired(Recurrence ended, Instant now) {
        return ended.declarations().endedAt().plus(RESUMABLE_FOR).isBefore(now);
    }

    /**
     * Writes the result of the step if the result differs from the record. Before a write, the live nodes are read again after the record,
     * so that a node that has just added itself does not count as dead.
     */
    private TaskRecord update(TaskRecord record, BiFunction<TaskRecord, Set<String>, TaskRecord> step) {
        return step.apply(record, liveIncarnations).equals(record)
                ? record
                : cache(updater.apply(record.id(), stored -> step.apply(stored, readLiveIncarnations(store)))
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
            idsByName.put(record.task(), record.id());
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

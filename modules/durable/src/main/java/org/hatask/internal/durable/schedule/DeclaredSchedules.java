package org.hatask.internal.durable.schedule;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.ScheduleSettings;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.worker.IndependentActions;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one stored schedule for each {@code @Scheduled} method, with the settings of the newest application version. In every round, a
 * node adds itself to the {@link Declarations} of its schedules, and removes the nodes whose worker is no longer registered. A round
 * without changes makes two small reads: the checksum of the rows, and the workers.
 *
 * <p>A round holds this object's lock, which guards the fields that are not thread-safe.
 */
final class DeclaredSchedules {

    private static final Logger log = LoggerFactory.getLogger(DeclaredSchedules.class);

    /** How long an ended schedule catches up on its times if a node declares it again. Later it keeps only an override or a pause. */
    static final Duration RESUMABLE_FOR = Duration.ofDays(7);

    /** A pass changes each schedule at most once. Further passes read the result, and repeat a write after a conflict. */
    private static final int MAX_PASSES = 8;

    /** Unchanged rows are read again after this time, because an ended schedule expires without a write. */
    private static final Duration REREAD_AFTER = Duration.ofHours(1);

    private final TaskStore tasks;
    private final ScheduleStore store;
    private final SchedulingNode node;
    private final BiPredicate<TaskDefinition, Predicate<Timetable>> takeover;

    /** The names of the tasks whose runs this node may submit. */
    private final Set<String> takenOver = ConcurrentHashMap.newKeySet();

    private final CompletableFuture<Boolean> reconciled = new CompletableFuture<>();

    private volatile List<Schedule.Identity> paused = List.of();

    private boolean hasRows;
    private long checksum;
    private Instant readAt = Instant.EPOCH;
    private Set<String> liveNodes = Set.of();
    private boolean acceptsTasks;
    private int writes;

    /** Whether the last pass has checked all schedules, and has found nothing to do. */
    private boolean isSettled;

    /** @param takeover see {@link ScheduleTakeover#takeOver} */
    DeclaredSchedules(
            TaskStore tasks,
            ScheduleStore store,
            SchedulingNode node,
            BiPredicate<TaskDefinition, Predicate<Timetable>> takeover) {
        this.tasks = tasks;
        this.store = store;
        this.node = node;
        this.takeover = takeover;
    }

    boolean hasReconciled() {
        return reconciled.isDone() || node.declaredTasks().isEmpty();
    }

    void awaitReconciled(Duration atMost) {
        if (!hasReconciled()) {
            Timeouts.completeAfter(reconciled.copy(), false, atMost.toNanos()).join();
        }
    }

    /** Returns the schedules that were paused in the last round, without reading the store. */
    List<Schedule.Identity> paused() {
        return paused;
    }

    /** Returns whether this node may submit the scheduled runs of the schedule. */
    boolean allowsRun(Schedule schedule) {
        return !schedule.identity().isDeclared()
                || (isDeclaredHere(schedule)
                        && takenOver.contains(schedule.identity().task()));
    }

    /** Returns false for a declared schedule that has lost its last node, even if no round has ended the schedule yet. */
    boolean isWanted(Schedule schedule) {
        return !schedule.identity().isDeclared()
                || isDeclaredHere(schedule)
                || schedule.declarations().hasNode(tasks.workers().incarnations());
    }

    private boolean isDeclaredHere(Schedule schedule) {
        return schedule.declarations().hasNode(Set.of(node.self().incarnation()));
    }

    /** Runs one round, and returns whether a schedule may have changed. */
    synchronized boolean reconcile() {
        if (isSettled && isUnchanged()) {
            return false;
        }
        int passes = 0;
        while (passes < MAX_PASSES && runPass()) {
            passes++;
        }
        return passes > 0;
    }

    private boolean isUnchanged() {
        return acceptsTasks == node.self().acceptsTasks()
                && tasks.now().isBefore(readAt.plus(REREAD_AFTER))
                && checksum == store.declaredChecksum()
                && (!hasRows || liveNodes.equals(tasks.workers().incarnations()))
                && node.declaredTasks().stream().allMatch(task -> takeover.test(task, timetable -> false));
    }

    /** Returns whether the last round has left work, or a node has left the cluster and its worker is about to end. */
    synchronized boolean expectsChange() {
        List<String> members =
                node.cluster().view().membersAndSelf().map(Node::incarnation).toList();
        return !isSettled || (hasRows && !members.containsAll(liveNodes));
    }

    /** Returns whether a write was tried. The next pass reads its result, and so also handles a version conflict. */
    private boolean runPass() {
        writes = 0;
        isSettled = false;
        acceptsTasks = node.self().acceptsTasks();
        readAt = tasks.now();
        // Read before the rows, so that a change between the two reads causes another round.
        checksum = store.declaredChecksum();
        Map<String, Schedule> rows = new HashMap<>();
        store.declared().forEach(row -> rows.put(row.identity().task(), row));
        hasRows = !rows.isEmpty();
        paused = rows.values().stream()
                .filter(row -> row.isActive() && row.paused())
                .map(Schedule::identity)
                .toList();
        // Read after the rows, so that a node that has just added itself does not count as dead.
        liveNodes = tasks.workers().incarnations();
        if (!liveNodes.contains(node.self().incarnation())) {
            return false;
        }
        IndependentActions actions = new IndependentActions();
        for (TaskDefinition task : node.declaredTasks()) {
            Schedule schedule = rows.remove(task.name());
            actions.run(() -> reconcile(task, schedule));
        }
        // This node does not declare the remaining schedules.
        rows.values().forEach(row -> actions.run(() -> retire(row)));
        actions.throwIfFailed();
        if (writes == 0 && takenOver.size() == node.declaredTasks().size()) {
            isSettled = true;
            reconciled.complete(true);
        }
        return writes > 0;
    }

    private void reconcile(TaskDefinition task, @Nullable Schedule schedule) {
        if (!takeover.test(task, timetable -> continueWith(timetable, task, schedule))) {
            takenOver.remove(task.name());
            return;
        }
        takenOver.add(task.name());
        if (schedule == null) {
            ScheduleSettings declared = task.schedule();
            create(task, Timetable.create(declared.timings(), tasks.now(), declared.initialDelay()));
            return;
        }
        Schedule declared = declare(task, schedule);
        if (!declared.equals(schedule) && update(declared)) {
            logChanges(task, schedule, declared);
        }
    }

    /** Stores the progress that nodes without a task store have made. Returns true if that progress was already stored. */
    private boolean continueWith(Timetable timetable, TaskDefinition task, @Nullable Schedule schedule) {
        if (schedule == null) {
            create(task, timetable);
            return false;
        }
        Timetable stored = schedule.timetable();
        Timetable continued = timetable.withTimings(stored.timings(), tasks.now(), false);
        boolean isBehind =
                stored.next().isBefore(timetable.next()) && stored.next().isBefore(tasks.now());
        if (isBehind) {
            update(schedule.edit(draft -> draft.timetable = continued));
        }
        return !isBehind;
    }

    private void create(TaskDefinition task, Timetable timetable) {
        Schedule.Identity identity = Schedule.Identity.declared(task.name());
        store.insert(declare(
                task,
                Schedule.create(
                        identity, tasks.now(), timetable, task.schedule().misfire(), template(task))));
        // Another pass would not help if the identity belongs to an unreadable row.
        writes += store.find(identity).isPresent() ? 1 : 0;
    }

    RunTemplate template(TaskDefinition task) {
        byte[] noArguments = node.codec().writeArguments(task, new Object[0]);
        return RunTemplate.of(node.registry(), task, new String(noArguments, StandardCharsets.UTF_8), "", null);
    }

    /** Adds the declaration of this node, and applies its settings if that declaration is the newest. */
    private Schedule declare(TaskDefinition task, Schedule schedule) {
        Instant now = tasks.now();
        RunTemplate template = template(task);
        Declarations.Declaration own = Declarations.Declaration.of(
                node.self(),
                task.schedule().timings() + " " + task.schedule().misfire() + " " + template.declaredText());
        Schedule joined = schedule.edit(draft -> {
            draft.declarations = draft.declarations.withDeclaration(own, now).retainNodes(liveNodes::contains, now);
            draft.timetable = hasExpired(schedule) ? draft.timetable.restartAt(now) : draft.timetable;
            draft.endedAt = null;
        });
        return joined.declarations().isNewest(own)
                ? joined.withSettings(task.schedule().timings(), task.schedule().misfire(), template, now)
                : joined;
    }

    private void logChanges(TaskDefinition task, Schedule before, Schedule after) {
        Timetable timetable = after.timetable();
        if (!before.isActive() || !timetable.timings().equals(before.timetable().timings())) {
            log.info("Schedule {} now has these timings: {}", task, timetable.timings());
        }
        if (!isDeclaredHere(before)
                && !timetable.zone().equals(ZoneId.systemDefault())
                && task.schedule().timings().stream()
                        .anyMatch(timing -> timing.cron() != null && timing.zone() == null)) {
            log.warn(
                    "Task {} is scheduled without a time zone. The cluster keeps using {}, although the default zone of "
                            + "this node is {}. Set @Scheduled(zone = \"…\")",
                    task,
                    timetable.zone(),
                    ZoneId.systemDefault());
        }
    }

    /** Ends a schedule of another version if no live node declares it, and deletes its row when that has expired. */
    private void retire(Schedule row) {
        Instant now = tasks.now();
        Declarations remaining = row.declarations().retainNodes(liveNodes::contains, now);
        // A node that only dispatches ends no schedule, because it may keep running while all workers are stopped.
        boolean ends = row.isActive() && remaining.newest().isEmpty() && acceptsTasks;
        if (ends) {
            Schedule ended = row.edit(draft -> {
                draft.declarations = remaining;
                draft.endedAt = now;
            });
            if (update(ended)) {
                log.info(
                        "Schedule {} has ended, because no live node declares it. The schedule resumes if a node that declares it starts",
                        row.identity());
            }
        } else if (hasExpired(row) && row.declaredTimings() == null && !row.paused()) {
            store.delete(row);
        }
    }

    private boolean hasExpired(Schedule schedule) {
        return schedule.endedAt() != null
                && schedule.endedAt().plus(RESUMABLE_FOR).isBefore(tasks.now());
    }

    private boolean update(Schedule changed) {
        writes++;
        return store.update(changed);
    }
}

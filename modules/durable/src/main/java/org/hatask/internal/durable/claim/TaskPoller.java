package org.hatask.internal.durable.claim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.NodeLoss;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.RoleRule;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.EligibleNodes;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.flow.LimitUsage;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.worker.AttemptRunner;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.ClaimedTasks;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.WorkerLease;
import org.hatask.internal.durable.worker.WorkerSettings;

/**
 * Claims due tasks for the free slots of this node. A slot is the capacity to execute one task. The poller also <em>prefetches</em>: it
 * claims tasks for which no slot is free yet, if such tasks have just finished quickly. Each claim has a fixed cost in the store, so short
 * tasks need large claims. One thread claims; any thread may read and set the volatile field.
 */
final class TaskPoller {

    private static final int MAX_CLAIM_SIZE = 100;

    /** After this many claims by priority, one claim first takes the overdue tasks, so that low priorities do not starve. */
    private static final int CLAIMS_BY_PRIORITY = 4;

    private static final Duration OVERDUE_AFTER = Duration.ofMinutes(1);

    /** Only the members' records show that another version limits a task. So a starting node waits this long to become a member. */
    private static final Duration JOIN_WAIT = Duration.ofSeconds(5);

    /** The regular polls are precise enough for a rate whose interval is longer than this number of poll intervals. */
    private static final int MAX_AWAITED_INTERVALS = 20;

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final AttemptRunner runner;
    private final ClaimReconciler reconciler;
    private final DurableDependencies dependencies;
    private final ClusterLimits limits;
    private final ClaimPacer pacer;
    private final TaskRegistry registry;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;
    private final long startNanos;

    /** The names and former names of this node's stored tasks. */
    private final List<String> storedNames;

    /** The prefetch of each name whose last claim met a busy lock. A node that waits for a lock finishes few tasks, but is not slow. */
    private final Map<String, Integer> postponedPrefetch = new HashMap<>();

    /** The number of claims that have returned tasks. */
    private long successfulClaims;

    private volatile boolean hasBacklog = true;

    TaskPoller(
            TaskStore store,
            WorkerLease lease,
            ClaimedTasks claimedTasks,
            AttemptRunner runner,
            ClaimReconciler reconciler,
            DurableDependencies dependencies,
            ClusterLimits limits,
            ClaimPacer pacer,
            WorkerSettings settings,
            LongSupplier nanoTime) {
        this.store = store;
        this.lease = lease;
        this.claimedTasks = claimedTasks;
        this.runner = runner;
        this.reconciler = reconciler;
        this.dependencies = dependencies;
        this.limits = limits;
        this.pacer = pacer;
        this.startNanos = nanoTime.getAsLong();
        this.registry = dependencies.registry().get();
        this.settings = settings;
        this.nanoTime = nanoTime;
        storedNames = registry.all().stream()
                .filter(TaskDefinition::isStored)
                .flatMap(task -> task.names().stream())
                .toList();
    }

    /** Returns false if {@link #claimDue} would find nothing. Unlike a claim, this check evaluates no rule for each name. */
    boolean mayFindTasks() {
        ClusterView view = dependencies.cluster().view();
        return lease.worker() != null
                && registry.all().stream().anyMatch(task -> mayExecute(view, task))
                && store.mayHaveDue(storedNames);
    }

    /**
     * Claims due tasks, and returns whether more may be due.
     *
     * @param onExhausted receives each name for which another node would find no task either
     */
    boolean claimDue(Consumer<String> onExhausted) {
        String worker = lease.worker();
        if (worker == null || dependencies.cluster().view().isIdTaken()) {
            return false;
        }
        hasBacklog = true; // Set first, so that a slot that becomes free during the claim wakes the poller.
        Map<String, ClaimRequest.Claimable> executable =
                executableTasks(dependencies.cluster().view());
        // Read in this order, so that the limits include those of the members if this node has joined.
        if (!limits.hasMemberLimits()) {
            boolean hasWaited = nanoTime.getAsLong() - startNanos > JOIN_WAIT.toNanos();
            executable.keySet().removeIf(task -> !hasWaited || isLimited(task, limits.declared()));
        }
        List<TaskLimit> effective = limits.forClaim();
        Set<String> paused = pacer.startRound();
        omit(executable.keySet(), paused, effective).forEach(onExhausted);
        // A claim may return any mix of names, so the name with the least capacity limits the size of the claim.
        // The names with the most capacity therefore go first, and drop out if they have no further task.
        boolean moreMayBeDue;
        int namesBefore;
        do {
            namesBefore = executable.size();
            moreMayBeDue = claim(worker, executable, effective, true, onExhausted);
        } while (!moreMayBeDue && executable.size() < namesBefore);
        moreMayBeDue |= claim(worker, executable, effective, false, onExhausted);
        pacer.finishRound();
        return moreMayBeDue;
    }

    /**
     * Removes and returns the idle names, except those that share a limit with a name that is not idle. That name would otherwise get the
     * next free place in the limit, whatever its priority.
     */
    static Set<String> omit(Set<String> names, Collection<String> idle, List<TaskLimit> limits) {
        List<String> busy = names.stream().filter(name -> !idle.contains(name)).toList();
        Set<String> omitted = new HashSet<>(idle);
        ClusterLimits.applyingTo(busy, limits).forEach(limit -> omitted.removeAll(limit.tasks()));
        names.removeAll(omitted);
        return omitted;
    }

    /**
     * Returns how many tasks of this name may wait for a slot. Such a task may hold its ordered key, but must not use up a concurrency or a
     * rate. A task with {@link NodeLoss#FAIL} would fail with this node although its method was never called.
     */
    private int prefetchCount(String task, int freeSlots, List<TaskLimit> effective) {
        List<TaskLimit> ofTask = ClusterLimits.applyingTo(registry.names(task), effective);
        if (!ofTask.stream().allMatch(TaskLimit::isOnlyAnOrder)
                || registry.concurrency(task) != null
                || registry.find(task).orElseThrow().onNodeLoss() == NodeLoss.FAIL) {
            return 0;
        }
        Set<String> names = new HashSet<>(Set.of(task));
        if (freeSlots > 0) {
            // The names of an order are in the same claim, which a name without tasks would otherwise keep small.
            ofTask.forEach(order -> names.addAll(order.tasks()));
        }
        return names.stream()
                .mapToInt(claimedTasks::prefetchCount)
                .reduce(postponedPrefetch.getOrDefault(task, 0), Math::max);
    }

    private boolean isLimited(String task, List<TaskLimit> among) {
        return !ClusterLimits.applyingTo(registry.names(task), among).isEmpty();
    }

    /** @param executable loses the names that need no further claim in this round */
    private boolean claim(
            String worker,
            Map<String, ClaimRequest.Claimable> executable,
            List<TaskLimit> effective,
            boolean onlyLargest,
            Consumer<String> onExhausted) {
        Map<String, Integer> freeCapacity = claimedTasks.capacity(executable.keySet());
        Map<String, Integer> capacity = new HashMap<>(freeCapacity);
        claimedTasks.forgetSlowTasks(nanoTime.getAsLong());
        Map<String, Integer> prefetch = new HashMap<>(freeCapacity);
        prefetch.replaceAll((task, slots) -> prefetchCount(task, slots, effective));
        prefetch.forEach((task, count) -> capacity.merge(task, count, Integer::sum));
        capacity.replaceAll(this::limitByVerdict);
        capacity.values().removeIf(slots -> slots <= 0);
        if (capacity.isEmpty()) {
            return false;
        }
        effective.forEach(limit -> equalize(capacity, limit));
        int minCapacity = Collections.min(capacity.values());
        int maxCapacity = Collections.max(capacity.values());
        // All names have the same capacity, so the last claim covers them.
        if (onlyLargest && minCapacity == maxCapacity) {
            return false;
        }
        capacity.values().removeIf(slots -> onlyLargest && slots < maxCapacity);
        int atMost = Math.min(
                onlyLargest ? maxCapacity : minCapacity, Math.min(MAX_CLAIM_SIZE, claimedTasks.finishingCapacity()));
        if (atMost <= 0) {
            return false;
        }
        Map<String, ClaimRequest.Claimable> wanted = new HashMap<>(executable);
        wanted.keySet().retainAll(capacity.keySet());
        boolean prefetches = wanted.keySet().stream().anyMatch(task -> freeCapacity.getOrDefault(task, 0) < atMost);
        Lease holder = new Lease(worker, dependencies.cluster().view().self().id());
        Instant overdueBefore = successfulClaims % (CLAIMS_BY_PRIORITY + 1) == CLAIMS_BY_PRIORITY
                ? store.now().minus(OVERDUE_AFTER)
                : null;
        ClaimRequest request = new ClaimRequest(
                holder,
                withFormerNames(wanted),
                claimedTasks.barredIds(),
                atMost,
                prefetches,
                effective,
                overdueBefore,
                claimedTasks.maxNodeDeaths());
        List<TaskRecord> records = claimInStore(request, prefetch);
        successfulClaims += records.isEmpty() ? 0 : 1;
        List<ClaimedTask> claimed = reconciler.withoutRepeatedClaims(records).stream()
                .map(record -> toClaimed(record, request))
                .toList();
        claimedTasks.add(claimed).forEach(runner::release);
        runner.startWaitingTasks();
        hasBacklog = records.size() == atMost || wanted.size() < executable.size();
        if (records.size() < atMost) {
            wanted.keySet().forEach(onExhausted);
            omit(executable.keySet(), wanted.keySet(), effective);
        }
        omit(executable.keySet(), pauseIdleNames(request, wanted.keySet(), records), effective);
        expectStarts(records, effective);
        return records.size() == atMost;
    }

    /** Makes the claim. After a busy lock, the names that got no task keep their prefetch for the next claim. */
    private List<TaskRecord> claimInStore(ClaimRequest request, Map<String, Integer> prefetch) {
        postponedPrefetch.keySet().removeAll(request.tasks().keySet());
        List<TaskRecord> records = store.claim(request, () -> {
            pacer.retrySoon();
            prefetch.keySet().stream()
                    .filter(request::isControlled)
                    .forEach(task -> postponedPrefetch.put(task, prefetch.get(task)));
        });
        records.forEach(record -> postponedPrefetch.remove(registry.currentName(record.task())));
        return records;
    }

    private int limitByVerdict(String name, int slots) {
        TaskDefinition task = registry.find(name).orElseThrow();
        return switch (dependencies
                .verdict()
                .ask(dependencies.cluster().view().self(), task, dependencies.alternatives(task))) {
            case RUN -> slots;
            case TRIAL -> Math.min(slots, 1);
            case YIELD -> 0;
        };
    }

    /**
     * Gives the names of a limit their lowest capacity, so that they are in the same claim. Otherwise the name with the fewest running
     * tasks would get each free place in the limit, whatever its priority.
     */
    private void equalize(Map<String, Integer> capacity, TaskLimit limit) {
        List<String> names = limit.tasks().stream()
                .map(registry::currentName)
                .filter(capacity::containsKey)
                .toList();
        int lowest = names.stream().mapToInt(capacity::get).min().orElse(0);
        names.forEach(name -> capacity.put(name, lowest));
    }

    /** Pauses and returns the names with a key or a limit for which the claim has found nothing. */
    private List<String> pauseIdleNames(ClaimRequest request, Set<String> wanted, List<TaskRecord> records) {
        List<String> idle =
                new ArrayList<>(wanted.stream().filter(request::isControlled).toList());
        if (idle.isEmpty()) {
            return idle;
        }
        Set<String> found = records.stream()
                .map(record -> registry.currentName(record.task()))
                .collect(Collectors.toSet());
        pacer.resume(found);
        if (idle.removeAll(found) && records.size() == request.atMost()) {
            return List.of(); // The other names may only have missed their turn.
        }
        idle.forEach(pacer::pause);
        return idle;
    }

    /** Requests a claim at the next start that each rate of the claimed tasks allows. */
    private void expectStarts(List<TaskRecord> records, List<TaskLimit> effective) {
        Duration longest = settings.pollInterval().multipliedBy(MAX_AWAITED_INTERVALS);
        for (TaskLimit limit : effective) {
            Rate rate = limit.rate();
            if (rate != null && rate.interval().compareTo(longest) <= 0) {
                Instant now = store.now();
                records.stream()
                        .filter(record -> limit.tasks().contains(record.task()))
                        .map(TaskRecord::startedAt)
                        .findFirst()
                        // The store's times are cut to whole milliseconds.
                        .ifPresent(start ->
                                pacer.expectStart(Duration.between(now, start.plus(LimitUsage.untilNextClaim(rate)))
                                        .plusMillis(1)));
            }
        }
    }

    /** Adds the former names of the tasks. Omits a task if any of its names is paused. */
    private Map<String, ClaimRequest.Claimable> withFormerNames(Map<String, ClaimRequest.Claimable> wanted) {
        if (wanted.keySet().stream().allMatch(task -> registry.names(task).size() == 1)) {
            return wanted;
        }
        Set<String> paused = store.paused();
        Map<String, ClaimRequest.Claimable> claimableByName = new HashMap<>();
        wanted.forEach((task, claimable) -> {
            List<String> names = registry.names(task);
            if (Collections.disjoint(names, paused)) {
                names.forEach(name -> claimableByName.put(name, claimable));
            }
        });
        return claimableByName;
    }

    /** Returns the request for the next task of any name. */
    ClaimRequest requestForOne() {
        ClusterView view = dependencies.cluster().view();
        Lease holder = new Lease(
                Objects.requireNonNull(lease.worker(), "The node is not registered in the task store"),
                view.self().id());
        return new ClaimRequest(
                holder, executableTasks(view), Set.of(), 1, false, limits.forClaim(), null, Integer.MAX_VALUE);
    }

    ClaimedTask toClaimed(TaskRecord record, ClaimRequest request) {
        TaskDefinition task = registry.find(record.task()).orElseThrow();
        List<TaskLimit> ofTask = ClusterLimits.applyingTo(task.names(), request.limits());
        return new ClaimedTask(
                request.holder().worker(), task, record, nanoTime.getAsLong(), request.rank(record), ofTask);
    }

    /** Returns whether more tasks may be due than the last claim had capacity for. */
    boolean hasBacklog() {
        return hasBacklog;
    }

    /** Records that this node has released tasks that waited too long for a slot, so that tasks are due again. */
    void onPrefetchReleased() {
        hasBacklog = true;
    }

    /** Returns the tasks that this node may execute now. */
    Map<String, ClaimRequest.Claimable> executableTasks(ClusterView view) {
        Map<String, ClaimRequest.Claimable> executable = new HashMap<>();
        for (TaskDefinition task : registry.all()) {
            if (mayExecute(view, task)) {
                Set<String> others =
                        dependencies.candidatesForRetry(task).map(Node::id).collect(Collectors.toSet());
                executable.put(
                        task.name(),
                        new ClaimRequest.Claimable(
                                runner.epoch(task),
                                others,
                                task.onNodeLoss(),
                                task.flow().isKeyed()));
            }
        }
        return executable;
    }

    private boolean mayExecute(ClusterView view, TaskDefinition task) {
        return task.isStored()
                && RoleRule.allowsClaim(dependencies.mastership(), view, task.role(), EligibleNodes.partition(task))
                && runner.admits(task);
    }
}

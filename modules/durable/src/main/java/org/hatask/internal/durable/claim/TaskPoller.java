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
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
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
import org.hatask.internal.durable.claim.ClaimPlanner.Demand;
import org.hatask.internal.durable.claim.ClaimPlanner.Plan;
import org.hatask.internal.durable.claim.ClaimPlanner.Selection;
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
 * Runs the rounds of claims. For each claim, the poller collects the state of this node, asks the {@link ClaimPlanner}, and starts the tasks
 * that the store returns. One thread claims; any thread may read and set the volatile field.
 */
final class TaskPoller {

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
    private final ClaimPlanner planner = new ClaimPlanner();
    private final TaskRegistry registry;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;
    private final long startNanos;

    /** The names of this node's stored tasks. */
    private final List<String> storedNames;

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
        storedNames = registry.storedNames();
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
            executable.keySet().removeIf(task -> !hasWaited || limits.isLimited(task));
        }
        List<TaskLimit> effective = limits.forClaim();
        Set<String> paused = pacer.startRound();
        omit(executable.keySet(), paused, effective).forEach(onExhausted);
        // The names with the most capacity go first, and drop out if they have no further task.
        boolean moreMayBeDue;
        int namesBefore;
        do {
            namesBefore = executable.size();
            moreMayBeDue = claim(worker, executable, effective, Selection.LARGEST, onExhausted);
        } while (!moreMayBeDue && executable.size() < namesBefore);
        moreMayBeDue |= claim(worker, executable, effective, Selection.ALL, onExhausted);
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
        limits.stream()
                .filter(limit -> !Collections.disjoint(limit.tasks(), busy))
                .forEach(limit -> omitted.removeAll(limit.tasks()));
        names.removeAll(omitted);
        return omitted;
    }

    /** @param executable loses the names that need no further claim in this round */
    private boolean claim(
            String worker,
            Map<String, ClaimRequest.Claimable> executable,
            List<TaskLimit> effective,
            Selection selection,
            Consumer<String> onExhausted) {
        claimedTasks.forgetSlowTasks(nanoTime.getAsLong());
        Optional<Plan> planned =
                planner.plan(demands(executable.keySet(), effective), selection, claimedTasks.finishingCapacity());
        if (planned.isEmpty()) {
            return false;
        }
        Plan plan = planned.get();
        ClaimRequest request = request(worker, plan, executable, effective);
        List<TaskRecord> records = store.claim(request, pacer::retrySoon);
        planner.onClaimed(records.size());
        List<ClaimedTask> claimed = reconciler.withoutRepeatedClaims(records).stream()
                .map(record -> toClaimed(record, request))
                .toList();
        claimedTasks.add(claimed).forEach(runner::release);
        runner.startWaitingTasks();
        boolean isFull = records.size() == plan.atMost();
        hasBacklog = isFull || plan.names().size() < executable.size();
        if (!isFull) {
            plan.names().forEach(onExhausted);
            omit(executable.keySet(), plan.names(), effective);
        }
        omit(executable.keySet(), pauseIdleNames(request, plan.names(), records), effective);
        expectStarts(records, effective);
        return isFull;
    }

    private List<Demand> demands(Set<String> names, List<TaskLimit> effective) {
        Node self = dependencies.cluster().view().self();
        List<Demand> demands = new ArrayList<>();
        claimedTasks.capacity(names).forEach((name, freeSlots) -> {
            TaskDefinition task = registry.find(name).orElseThrow();
            // With NodeLoss.FAIL, a waiting task would fail with this node although its method was never called.
            boolean mayWait = registry.concurrency(name) == null && task.retry().onNodeLoss() != NodeLoss.FAIL;
            demands.add(new Demand(
                    name,
                    freeSlots,
                    claimedTasks.prefetchCount(name),
                    mayWait,
                    claimedTasks.fillsSharedSlots(name),
                    ClusterLimits.applyingTo(name, effective),
                    dependencies.verdict().ask(self, task, dependencies.alternatives(task))));
        });
        return demands;
    }

    private ClaimRequest request(
            String worker, Plan plan, Map<String, ClaimRequest.Claimable> executable, List<TaskLimit> effective) {
        Map<String, ClaimRequest.Claimable> wanted = new HashMap<>(executable);
        wanted.keySet().retainAll(plan.names());
        return new ClaimRequest(
                new Lease(worker, dependencies.cluster().view().self().id()),
                wanted,
                claimedTasks.barredIds(),
                plan.atMost(),
                plan.prefetches(),
                effective,
                plan.overdueFirst() ? store.now().minus(OVERDUE_AFTER) : null,
                claimedTasks.maxNodeDeaths());
    }

    /** Pauses and returns the names with a key or a limit for which the claim has found nothing. */
    private List<String> pauseIdleNames(ClaimRequest request, Set<String> wanted, List<TaskRecord> records) {
        List<String> idle =
                new ArrayList<>(wanted.stream().filter(request::isControlled).toList());
        if (idle.isEmpty()) {
            return idle;
        }
        Set<String> found = records.stream().map(TaskRecord::task).collect(Collectors.toSet());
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

    /**
     * Returns the request of a test for the next task of these names, also for the run of a schedule that is switched off. Adds the names
     * that share a limit with them.
     */
    ClaimRequest requestForOne(Set<String> names) {
        ClusterView view = dependencies.cluster().view();
        Lease holder = new Lease(
                Objects.requireNonNull(lease.worker(), "The node is not registered in the task store"),
                view.self().id());
        List<TaskLimit> effective = limits.forClaim();
        Set<String> wanted = new HashSet<>(names);
        effective.stream()
                .filter(limit -> !Collections.disjoint(limit.tasks(), names))
                .forEach(limit -> wanted.addAll(limit.tasks()));
        Map<String, ClaimRequest.Claimable> executable = claimable(
                wanted.stream().flatMap(name -> registry.find(name).stream()).toList(),
                task -> (task.isStored() || task.schedule().isDeclared()) && mayStart(view, task));
        return new ClaimRequest(holder, executable, Set.of(), 1, false, effective, null, Integer.MAX_VALUE);
    }

    ClaimedTask toClaimed(TaskRecord record, ClaimRequest request) {
        TaskDefinition task = registry.find(record.task()).orElseThrow();
        List<TaskLimit> ofTask = ClusterLimits.applyingTo(task.name(), request.limits());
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
        return claimable(registry.all(), task -> mayExecute(view, task));
    }

    private Map<String, ClaimRequest.Claimable> claimable(
            Collection<TaskDefinition> tasks, Predicate<TaskDefinition> isExecutable) {
        Map<String, ClaimRequest.Claimable> executable = new HashMap<>();
        for (TaskDefinition task : tasks) {
            if (isExecutable.test(task)) {
                Set<String> others =
                        dependencies.candidatesForRetry(task).map(Node::id).collect(Collectors.toSet());
                executable.put(
                        task.name(),
                        new ClaimRequest.Claimable(
                                runner.epoch(task),
                                others,
                                task.retry().onNodeLoss(),
                                task.flow().isKeyed()));
            }
        }
        return executable;
    }

    private boolean mayExecute(ClusterView view, TaskDefinition task) {
        return task.isStored() && mayStart(view, task);
    }

    private boolean mayStart(ClusterView view, TaskDefinition task) {
        return RoleRule.allowsClaim(
                        dependencies.mastership(), view, task.placement().role(), EligibleNodes.partition(task))
                && runner.admits(task);
    }
}

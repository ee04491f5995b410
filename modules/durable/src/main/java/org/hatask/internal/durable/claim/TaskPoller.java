package org.hatask.internal.durable.claim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
import org.hatask.internal.durable.worker.JoinKey;
import org.hatask.internal.durable.worker.WorkerLease;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.health.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds of claims. For each claim, the poller collects the state of this node, asks the {@link ClaimPlanner}, and starts the tasks
 * that the store returns. One thread claims; any thread may read and add pending names.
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
    private final NameShortlist shortlist;
    private final ClaimPlanner planner = new ClaimPlanner();
    private final TaskRegistry registry;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;
    private final long startNanos;

    /** The names of this node's stored tasks. */
    private final List<String> storedNames;

    private final List<String> keyedNames;

    /** The names whose last claim was full. */
    private final Set<String> inFullClaim = new HashSet<>();

    /** The names that may have due tasks. A name is added for each reason to claim, and is removed by a claim that is not full. */
    private final Set<String> pending = ConcurrentHashMap.newKeySet();

    TaskPoller(
            TaskStore store,
            WorkerLease lease,
            ClaimedTasks claimedTasks,
            AttemptRunner runner,
            ClaimReconciler reconciler,
            DurableDependencies dependencies,
            ClusterLimits limits,
            ClaimPacer pacer,
            NameShortlist shortlist,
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
        this.shortlist = shortlist;
        this.startNanos = nanoTime.getAsLong();
        this.registry = dependencies.registry().get();
        this.settings = settings;
        this.nanoTime = nanoTime;
        storedNames = registry.storedNames();
        keyedNames = storedNames.stream()
                .filter(name -> definition(name).flow().isKeyed())
                .toList();
        expectAnyName();
    }

    /** Returns false if {@link #claimDue} would find nothing. Unlike a claim, this check evaluates no rule for each name. */
    boolean mayFindTasks() {
        return mayClaim() && store.mayHaveDue(storedNames);
    }

    /** Returns whether this node may claim any of its stored tasks now. */
    boolean mayClaim() {
        ClusterView view = dependencies.cluster().view();
        return lease.worker() != null && registry.all().stream().anyMatch(task -> mayExecute(view, task));
    }

    /**
     * Claims due tasks if a name is announced or pending, and returns whether more may be due.
     *
     * @param announced loses each name for which another node would find no task either
     */
    boolean claimDue(Set<String> announced) {
        String worker = lease.worker();
        if (worker == null || dependencies.cluster().view().isIdTaken()) {
            return false;
        }
        Set<String> mayBeDue = shortlist.mayBeDue();
        ClusterView view = dependencies.cluster().view();
        // Read in this order, so that the limits include those of the members if this node has joined.
        boolean hasMemberLimits = limits.hasMemberLimits();
        List<TaskLimit> effective = limits.forClaim();
        Set<String> executable = withSharedLimits(mayBeDue, effective);
        announced.removeIf(name -> !executable.contains(name) && mayExecute(view, name));
        executable.removeIf(name -> !mayExecute(view, name));
        if (!hasMemberLimits) {
            boolean hasWaited = nanoTime.getAsLong() - startNanos > JOIN_WAIT.toNanos();
            executable.removeIf(task -> !hasWaited || limits.isLimited(task));
        }
        // Set before the claims, so that a slot that becomes free during a claim wakes the poller.
        pending.addAll(announced);
        pending.retainAll(executable);
        announced.removeAll(omit(executable, pacer.startRound(pending::contains), effective));
        Round round = new Round(worker, executable, effective, announced);
        boolean moreMayBeDue = round.claimUntilFull(Selection.LARGEST);
        moreMayBeDue |= round.claimUntilFull(Selection.ALL);
        pacer.finishRound();
        return moreMayBeDue;
    }

    /** Returns the names together with those that share a limit with them. */
    private static Set<String> withSharedLimits(Set<String> names, List<TaskLimit> limits) {
        Set<String> all = new HashSet<>(names);
        limits.stream()
                .filter(limit -> !Collections.disjoint(names, limit.tasks()))
                .forEach(limit -> all.addAll(limit.tasks()));
        return all;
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

    /** The claims of one poll. */
    private final class Round {

        private final String worker;
        private final List<TaskLimit> effective;
        private final Set<String> announced;

        /** Loses the names that need no further claim in this round. */
        private final Set<String> executable;

        /** The names with a key or a limit. None is left out, because only the store can decide whose turn it is. */
        private final Set<String> controlled;

        /** The names with {@code bulk} that have had a full claim. They keep free slots, so their backlog would fill each further claim. */
        private final Set<String> served = new HashSet<>();

        /** The names on the shortlist for each slot. Grows after each claim that was not full, so that a round has few claims. */
        private long namesPerSlot = 2;

        private boolean hasLeftOutNames;

        Round(String worker, Set<String> executable, List<TaskLimit> effective, Set<String> announced) {
            this.worker = worker;
            this.executable = executable;
            this.effective = effective;
            this.announced = announced;
            controlled = new HashSet<>(keyedNames);
            effective.forEach(limit -> controlled.addAll(limit.tasks()));
        }

        /** Returns whether a claim was full. The names of any other claim drop out, and further names may take their place. */
        boolean claimUntilFull(Selection selection) {
            boolean isFull;
            int namesBefore;
            do {
                namesBefore = executable.size();
                isFull = claim(selection);
            } while (!isFull && executable.size() < namesBefore && (selection == Selection.LARGEST || hasLeftOutNames));
            return isFull;
        }

        private boolean claim(Selection selection) {
            claimedTasks.forgetSlowTasks(nanoTime.getAsLong());
            // A pending name that the shortlist has left out waits behind the names on the shortlist.
            Predicate<String> isPending = name -> hasLeftOutNames || pending.contains(name);
            Optional<Plan> planned = planner.plan(demands(), isPending, selection, claimedTasks.claimCapacity());
            if (planned.isEmpty()) {
                return false;
            }
            Plan plan = planned.get();
            ClaimRequest request = request(plan);
            List<TaskRecord> records = store.claim(request, pacer::retrySoon);
            planner.onClaimed(records.size(), ClaimRequest.payloadLength(records));
            records.forEach(record -> shortlist.onChanged(record.task()));
            boolean isFull = request.isFilledBy(records);
            List<ClaimedTask> claimed = new ArrayList<>(accept(records, request));
            try {
                if (isFull) {
                    fillRuns(claimed, request);
                }
            } finally {
                claimedTasks.add(claimed).forEach(runner::release);
                runner.startWaitingTasks();
            }
            if (isFull) {
                inFullClaim.addAll(plan.names());
            } else {
                inFullClaim.removeAll(plan.names());
                pending.removeAll(plan.names());
                plan.names().forEach(shortlist::onChanged);
                announced.removeAll(plan.names());
                omit(executable, plan.names(), effective);
                namesPerSlot = Math.min(4 * namesPerSlot, Integer.MAX_VALUE);
            }
            omit(executable, pauseIdleNames(request, plan.names(), records), effective);
            expectStarts(records, effective);
            return isFull;
        }

        /** Adds further tasks of the names with {@code bulk} to those of a full claim. */
        private void fillRuns(List<ClaimedTask> claimed, ClaimRequest request) {
            Map<String, List<ClaimedTask>> byName = claimed.stream()
                    .filter(task -> task.task().stored().bulk() > 1)
                    .collect(Collectors.groupingBy(task -> task.task().name()));
            byName.keySet().removeIf(name -> controlled.contains(name) || verdict(name) != Verdict.Answer.RUN);
            served.addAll(byName.keySet());
            byName.forEach((name, first) -> BulkClaims.fillRuns(first, count -> {
                ClaimRequest further = request.narrowedTo(Set.of(name), count);
                List<ClaimedTask> found = accept(store.claim(further, pacer::retrySoon), further);
                claimed.addAll(found);
                return found;
            }));
        }

        private List<ClaimedTask> accept(List<TaskRecord> records, ClaimRequest request) {
            return toClaimed(reconciler.withoutRepeatedClaims(records), request);
        }

        private List<Demand> demands() {
            Map<String, Integer> freeSlots = claimedTasks.capacity(executable);
            freeSlots.keySet().removeAll(served);
            int common = commonPrefetch();
            Set<String> first = shortlist.first(
                    freeSlots,
                    name -> common + namesPerSlot * claimedTasks.slotCount(name),
                    name -> !controlled.contains(name) && verdict(name) != Verdict.Answer.YIELD);
            hasLeftOutNames = freeSlots.keySet().removeIf(name -> !first.contains(name) && !controlled.contains(name));
            List<Demand> demands = new ArrayList<>();
            freeSlots.forEach((name, free) -> {
                boolean takesCommon = common > 0 && claimedTasks.isIdleInSharedSlots(name);
                demands.add(new Demand(
                        name,
                        free,
                        takesCommon ? common : prefetchCount(name),
                        mayWait(name),
                        claimedTasks.fillsSharedSlots(name),
                        ClusterLimits.applyingTo(name, effective),
                        verdict(name)));
            });
            return demands;
        }

        /** Under a rate, a claim in advance can slow down a key. So that claim is made only while the slots limit the claims. */
        private int prefetchCount(String name) {
            if (ClusterLimits.applyingTo(name, effective).stream().noneMatch(LimitUsage::allowsWait)) {
                return claimedTasks.prefetchCount(name);
            }
            return inFullClaim.contains(name) ? claimedTasks.prefetchCount(name, LimitUsage.MAX_WAIT) : 0;
        }

        /** Prefetched tasks of many names take all slots. So each name must be able to join their claim, or its priority would not count. */
        private int commonPrefetch() {
            int count = shortlist.hasManyDueQueues() ? claimedTasks.commonPrefetchCount() : 0;
            return count > 0 && executable.stream().allMatch(name -> mayWait(name) && !controlled.contains(name))
                    ? count
                    : 0;
        }

        private ClaimRequest request(Plan plan) {
            return new ClaimRequest(
                    new Lease(worker, dependencies.cluster().view().self().id()),
                    claimable(plan.names().stream().map(TaskPoller.this::definition)),
                    claimedTasks.barredIds(),
                    plan.atMost(),
                    plan.prefetches(),
                    effective,
                    plan.overdueFirst() ? store.now().minus(OVERDUE_AFTER) : null,
                    claimedTasks.maxNodeDeaths());
        }
    }

    private TaskDefinition definition(String name) {
        return registry.find(name).orElseThrow();
    }

    /** With {@link NodeLoss#FAIL}, a waiting task would fail with this node although its method was never called. */
    private boolean mayWait(String name) {
        return registry.concurrency(name) == null && definition(name).retry().onNodeLoss() != NodeLoss.FAIL;
    }

    private Verdict.Answer verdict(String name) {
        TaskDefinition task = definition(name);
        return dependencies
                .verdict()
                .ask(dependencies.cluster().view().self(), task, () -> dependencies.alternatives(task));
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
        if (idle.removeAll(found) && request.isFilledBy(records)) {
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
        Map<String, ClaimRequest.Claimable> executable = claimable(withSharedLimits(names, effective).stream()
                .flatMap(name -> registry.find(name).stream())
                .filter(task -> (task.isStored() || task.schedule().isDeclared()) && mayStart(view, task)));
        return new ClaimRequest(holder, executable, Set.of(), 1, false, effective, null, Integer.MAX_VALUE);
    }

    List<ClaimedTask> toClaimed(List<TaskRecord> records, ClaimRequest request) {
        Map<String, JoinKey> keys =
                runner.inputs().joinKeys(records, request.holder().worker());
        return records.stream()
                .map(record -> toClaimed(record, request, keys.get(record.id())))
                .toList();
    }

    private ClaimedTask toClaimed(TaskRecord record, ClaimRequest request, @Nullable JoinKey key) {
        TaskDefinition task = definition(record.task());
        List<TaskLimit> ofTask = ClusterLimits.applyingTo(task.name(), request.limits());
        String worker = request.holder().worker();
        JoinKey joinKey = ofTask.isEmpty() ? key : null;
        ClaimedTask claimed =
                new ClaimedTask(worker, task, record, nanoTime.getAsLong(), request.rank(record), ofTask, joinKey);
        if (request.inAdvance() && ofTask.stream().anyMatch(LimitUsage::allowsWait)) {
            claimed.requireStartWithin(LimitUsage.MAX_WAIT);
        }
        return claimed;
    }

    /** Returns whether more tasks may be due than the last claim had capacity for. */
    boolean hasBacklog() {
        return !pending.isEmpty();
    }

    /** Makes all names pending. */
    void expectAnyName() {
        pending.addAll(storedNames);
    }

    private Map<String, ClaimRequest.Claimable> claimable(Stream<TaskDefinition> tasks) {
        return tasks.collect(Collectors.toMap(
                TaskDefinition::name,
                task -> new ClaimRequest.Claimable(
                        runner.epoch(task),
                        dependencies.candidatesForRetry(task).map(Node::id).collect(Collectors.toSet()),
                        task.retry().onNodeLoss(),
                        task.flow().isKeyed(),
                        task.stored().bulk() > 1)));
    }

    /** Returns whether this node may execute the stored tasks of this name now. */
    boolean mayExecute(ClusterView view, String name) {
        TaskDefinition task = registry.find(name).orElse(null);
        return task != null && mayExecute(view, task);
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

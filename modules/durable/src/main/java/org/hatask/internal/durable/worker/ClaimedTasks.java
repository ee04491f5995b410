package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.NodeLoss;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.definition.NodeConcurrency;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.worker.ClaimedTask.ClaimState;
import org.hatask.internal.execute.pool.FairShares;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the tasks that this node has claimed, in claim order, and their execution slots. Every change of state of a
 * {@link ClaimedTask} happens here, under this object's monitor, so the slots always agree with the states.
 *
 * <p>A slot is the capacity to execute one {@link Run}. The <em>final change</em> is the write that ends a claim, by storing an
 * outcome or by releasing the task.
 *
 * <p>A task is tracked until the write of its final change has completed. If this node claims the task again before then, the task has
 * two entries.
 *
 * <p>A <em>suspect</em> is a task during which a node has died. A suspect that one more death would park never runs beside another
 * suspect. Otherwise a task that crashes nodes would get all tasks parked that restart together with it.
 */
public final class ClaimedTasks {

    /** How many tasks may be finishing for each shared slot. A store that writes outcomes slowly thereby also slows down the starts. */
    private static final int MAX_FINISHING_PER_SLOT = 4;

    /** Fewer short tasks than this are no sign of a busy node. */
    private static final int MIN_PREFETCH = 4;

    private static final int MAX_PREFETCH = 100;

    /** A node prefetches as many tasks as it has recently started and finished within this time. */
    private static final Duration PREFETCH_WINDOW = Duration.ofMillis(200);

    /** A caller that awaits one result after the other causes fewer tasks than this within the window. */
    private static final int MIN_STREAM = 40;

    private static final int STARTS_KEPT = 10_000;

    /** Claims pause while the tasks without a slot have this many characters. The slots bound the other tasks. */
    private static final long MAX_PAYLOAD_WITHOUT_SLOT = 8L * ClaimRequest.MAX_BYTES;

    /** Does not refer to the task, whose values may be large. */
    private record Finished(String name, long startNanos, long slotNanos) {}

    private record Start(String taskId, Instant claimedAt) {}

    /** The attempts that have ended last, oldest first. */
    private final Deque<Start> starts = new ArrayDeque<>();

    private final int concurrency;
    private final Map<String, Integer> ownSlots;
    private final Predicate<String> mayUseExtraSlot;
    private final Function<String, @Nullable NodeConcurrency> limits;

    private final int maxFinishing;
    private final Predicate<String> awaitsResult;
    private final FairShares sharedSlots;
    private final Map<String, FairShares> slotsByName = new HashMap<>();
    private final Set<ClaimedTask> tasks = new LinkedHashSet<>();

    /** Two subsets by state, so that a start need not scan thousands of running tasks. */
    private final Set<ClaimedTask> waiting = new LinkedHashSet<>();

    /** Has only the last member of a run, whose outcomes are written together. */
    private final Set<ClaimedTask> finishing = new HashSet<>();

    /**
     * The tasks whose attempt ran on this node but whose outcome was not stored. {@code ClaimReconciler} resolves them.
     */
    private final Set<ClaimedTask> unrecordedTasks = new LinkedHashSet<>();

    /** The tasks that have a slot in any state, because their method still runs after its timeout. */
    private final Set<ClaimedTask> overdue = new HashSet<>();

    /** The tasks that have finished last and may run again, in that order. */
    private final Deque<Finished> lastFinished = new ArrayDeque<>();

    private CompletableFuture<Void> whenEmpty = CompletableFuture.completedFuture(null);
    private boolean closed;

    /**
     * @param concurrency how many slots one task name gets while no other name has any
     * @param ownSlots the number of slots for each name that does not use the shared slots
     * @param awaitsResult whether the task with this id waits for the result of another durable task
     */
    public ClaimedTasks(
            int concurrency,
            Predicate<String> mayUseExtraSlot,
            Function<String, @Nullable NodeConcurrency> limits,
            Map<String, Integer> ownSlots,
            Predicate<String> awaitsResult) {
        this.awaitsResult = awaitsResult;
        this.limits = limits;
        this.mayUseExtraSlot = mayUseExtraSlot.and(name -> !ownSlots.containsKey(name));
        this.concurrency = concurrency;
        this.ownSlots = ownSlots;
        ownSlots.forEach((name, count) -> slotsByName.put(name, new FairShares(count)));
        this.maxFinishing = MAX_FINISHING_PER_SLOT * concurrency
                + ownSlots.values().stream().mapToInt(Integer::intValue).sum();
        this.sharedSlots = new FairShares(concurrency);
    }

    /** Tracks the tasks of one claim. Returns those that must not start; they are FINISHING, and the caller must release them. */
    public synchronized List<ClaimedTask> add(List<ClaimedTask> claim) {
        List<ClaimedTask> refused = new ArrayList<>();
        Set<String> barred = barredIds(); // An attempt may have timed out during the claim.
        for (ClaimedTask claimed : claim) {
            if (tasks.isEmpty()) {
                whenEmpty = new CompletableFuture<>();
            }
            if (closed
                    || !mayRunBesideOthers(claimed)
                    || (!barred.isEmpty() && barred.contains(claimed.record().id()))) {
                finish(claimed);
                refused.add(claimed);
            } else {
                waiting.add(claimed);
            }
            tasks.add(claimed);
        }
        return refused;
    }

    /** Returns the highest number of node deaths that a further task may have. */
    public synchronized int maxNodeDeaths() {
        return maxNodeDeathsWithout(null);
    }

    private boolean mayRunBesideOthers(ClaimedTask claimed) {
        int deaths = claimed.record().nodeDeaths();
        return deaths == 0 || deaths <= maxNodeDeathsWithout(claimed);
    }

    /** Includes the FINISHING tasks, because a crash counts against a task until its final change is written. */
    private int maxNodeDeathsWithout(@Nullable ClaimedTask ignored) {
        return tasks.stream()
                .filter(claimed -> claimed != ignored)
                .map(ClaimedTask::record)
                // The awaited task may be a suspect too, which would then never start.
                .filter(task -> task.nodeDeaths() > 0 && !awaitsResult.test(task.id()))
                .mapToInt(ClaimedTasks::maxNodeDeathsBeside)
                .min()
                .orElse(Integer.MAX_VALUE);
    }

    /** Returns the highest number of node deaths that a task may have to share a node with this task, which was in a crash. */
    public static int maxNodeDeathsBeside(TaskRecord suspect) {
        int lastChance = TaskSupervisor.DEATHS_TO_PARK - 1;
        return suspect.nodeDeaths() >= lastChance ? 0 : lastChance - 1;
    }

    /**
     * Assigns a slot to the waiting task of the highest rank for which one is free, oldest first, and to the tasks that can join it. Returns
     * that first task, or null.
     */
    public synchronized @Nullable ClaimedTask assignSlot() {
        if (waiting.isEmpty() || finishingCapacity() <= 0) {
            return null;
        }
        Set<String> namesWithoutSlot = new HashSet<>();
        ClaimedTask best = null;
        for (ClaimedTask claimed : waiting) {
            String name = claimed.task().name();
            if ((best == null || claimed.rank() > best.rank())
                    && !namesWithoutSlot.contains(name)
                    && mayRunBesideOthers(claimed)) {
                if (startableCount(name) > 0) {
                    best = claimed;
                } else {
                    namesWithoutSlot.add(name);
                }
            }
        }
        if (best != null) {
            Run run = new Run(withJoinable(best));
            for (ClaimedTask member : run.members()) {
                member.moveTo(ClaimState.STARTING);
                member.setRun(run);
                waiting.remove(member);
            }
            slotsOf(best.task().name()).forceAcquire(best.task().name());
        }
        return best;
    }

    private List<ClaimedTask> withJoinable(ClaimedTask first) {
        JoinKey key = first.joinKey();
        if (key == null) {
            return List.of(first);
        }
        List<ClaimedTask> members = new ArrayList<>(List.of(first));
        long payload = first.record().payloadLength();
        for (ClaimedTask other : waiting) {
            if (members.size() == first.task().stored().bulk() || payload >= ClaimRequest.MAX_BYTES) {
                break;
            }
            if (other != first && key.equals(other.joinKey())) {
                members.add(other);
                payload += other.record().payloadLength();
            }
        }
        return members;
    }

    /**
     * Marks the tasks as running, or returns false after {@link #close}. A shutdown therefore either finds the attempt or prevents its
     * start.
     */
    synchronized boolean start(List<ClaimedTask> members, Attempt attempt) {
        if (!closed) {
            for (ClaimedTask member : members) {
                member.setAttempt(attempt, members);
                member.moveTo(ClaimState.RUNNING);
            }
        }
        return !closed;
    }

    /** Returns whether this node has recently executed the last attempt of the record. */
    public synchronized boolean hasExecuted(TaskRecord task) {
        return starts.contains(new Start(task.id(), task.startedAt()));
    }

    /** Marks the task as finishing and frees its slot, so that the next task need not wait for the write of the final change. */
    synchronized void finish(ClaimedTask claimed) {
        boolean hadSlot = claimed.state().hasSlot();
        claimed.moveTo(ClaimState.FINISHING);
        waiting.remove(claimed);
        if (!hadSlot) {
            finishing.add(claimed);
        } else {
            if (claimed.run().finishMember()) {
                finishing.add(claimed);
                slotsOf(claimed.task().name()).release(claimed.task().name());
            }
            if (claimed.task().retry().onNodeLoss() != NodeLoss.FAIL) {
                lastFinished.add(new Finished(claimed.task().name(), claimed.startNanos(), claimed.slotNanos()));
            }
            if (lastFinished.size() > MAX_PREFETCH) {
                lastFinished.remove();
            }
        }
    }

    /** Takes a slot for a method that outlasts its attempt. The slot stays taken after {@link #finish}, until {@link #freeKeptSlot}. */
    synchronized void keepSlot(ClaimedTask claimed) {
        overdue.add(claimed);
        slotsOf(claimed.task().name()).forceAcquire(claimed.task().name());
    }

    synchronized void freeKeptSlot(ClaimedTask claimed) {
        overdue.remove(claimed);
        slotsOf(claimed.task().name()).release(claimed.task().name());
    }

    /** Returns the ids of the tasks that must not start here, because their earlier attempts hold half of the slots of their name. */
    public synchronized Set<String> barredIds() {
        Map<String, Integer> kept = new HashMap<>();
        overdue.forEach(first ->
                first.joined().forEach(member -> kept.merge(member.record().id(), 1, Integer::sum)));
        Set<String> barred = new HashSet<>();
        for (ClaimedTask claimed : overdue) {
            String id = claimed.record().id();
            // Only an attempt of its own shows that a task is the one that hangs.
            if (claimed.joined().size() == 1
                    && 2 * kept.getOrDefault(id, 0) >= slotCount(claimed.task().name())) {
                barred.add(id);
            }
        }
        return barred;
    }

    /** Returns how many tasks of this name may run at a time while no other task runs. */
    public int slotCount(String name) {
        int slots = ownSlots.getOrDefault(name, concurrency);
        NodeConcurrency limit = limits.apply(name);
        return limit == null ? slots : Math.min(slots, limit.limit());
    }

    /**
     * Returns which part of the slots that this name can get is taken, from 0 to 1.
     *
     * @param hasBacklog whether tasks of this name wait. A name that neither runs nor waits has no load
     */
    public synchronized double load(String name, boolean hasBacklog) {
        double used = slotsOf(name).used(name);
        if (used == 0 && !hasBacklog) {
            return 0;
        }
        int free = startableCount(name);
        // The slots of short tasks are often free while the node writes outcomes, although it works as fast as it can.
        double claimed = Math.max(used, hasBacklog ? count(tasks, name) : 0);
        // Many names with one task each fill a node too.
        return claimed >= used + free
                ? 1
                : Math.max(claimed / (used + free), slotsOf(name).load());
    }

    /** Returns the names of the tasks whose method has kept its slot after its attempt. */
    public synchronized Set<String> overdueNames() {
        return overdue.stream().map(claimed -> claimed.task().name()).collect(Collectors.toSet());
    }

    /** Marks the matching waiting tasks as finishing and returns them. The caller must release them. */
    public synchronized List<ClaimedTask> finishWaiting(Predicate<ClaimedTask> filter) {
        List<ClaimedTask> found = waiting.stream().filter(filter).toList();
        found.forEach(this::finish);
        return found;
    }

    /** Stops tracking a task after the write of its final change has succeeded or failed. */
    synchronized void remove(ClaimedTask claimed, boolean written) {
        claimed.moveTo(ClaimState.DONE);
        tasks.remove(claimed);
        finishing.remove(claimed);
        if (claimed.attempt() != null) {
            starts.add(new Start(claimed.record().id(), claimed.record().startedAt()));
            if (starts.size() > STARTS_KEPT) {
                starts.remove();
            }
        }
        if (!written && claimed.attempt() != null) {
            unrecordedTasks.add(claimed);
        }
        if (tasks.isEmpty()) {
            whenEmpty.complete(null);
        }
    }

    /** Prevents further starts. Returns the tasks that were waiting; the caller must release them. */
    public synchronized List<ClaimedTask> close() {
        closed = true;
        return finishWaiting(claimed -> true);
    }

    /** Returns a future that completes when no task is tracked. */
    public synchronized Future<Void> emptyFuture() {
        return whenEmpty;
    }

    /** Returns whether no task is tracked or unrecorded. */
    public synchronized boolean isIdle() {
        return tasks.isEmpty() && unrecordedTasks.isEmpty();
    }

    public synchronized List<ClaimedTask> all() {
        return List.copyOf(tasks);
    }

    /** Returns the tasks that ran here and whose outcome was not written, until {@code ClaimReconciler} has handled them. */
    public synchronized List<ClaimedTask> unrecordedTasks() {
        return List.copyOf(unrecordedTasks);
    }

    public synchronized void markReconciled(ClaimedTask claimed) {
        unrecordedTasks.remove(claimed);
    }

    /**
     * Returns for each name how many more claimed tasks could start immediately. A value is negative if tasks wait for a slot. The map is
     * empty after {@link #close}.
     */
    public synchronized Map<String, Integer> capacity(Collection<String> names) {
        Map<String, Integer> free = new HashMap<>();
        if (!closed) {
            names.forEach(name -> free.put(name, startableCount(name) - count(waiting, name)));
        }
        return free;
    }

    /**
     * Returns how many more tasks may be finishing before starts and claims pause. Very short tasks raise the limit, because they need
     * large writes, and little work is repeated if their outcomes are lost.
     */
    public synchronized int finishingCapacity() {
        return maxFinishing + lastFinished.size() - finishing.size();
    }

    /** Returns how many more tasks a claim may take, whatever their names. */
    public synchronized int claimCapacity() {
        long payload = tasks.stream()
                .filter(claimed -> !claimed.state().hasSlot())
                .mapToLong(claimed -> claimed.record().payloadLength())
                .sum();
        return payload < MAX_PAYLOAD_WITHOUT_SLOT ? finishingCapacity() : 0;
    }

    /** Returns whether so few tasks of this name wait that the poller should claim more. */
    public synchronized boolean needsMore(String name) {
        return count(waiting, name) <= concurrency / 2 && finishingCapacity() > 0;
    }

    /**
     * Returns how many tasks of this name to claim beyond the {@link #capacity}. The number is zero for slow tasks, which other nodes
     * would start sooner. It is also zero while the free slots suffice, and while enough tasks wait, so that claims are few and large.
     */
    public synchronized int prefetchCount(String name) {
        if (!needsMore(name)) {
            return 0;
        }
        int recent = 0;
        for (Finished finished : lastFinished) {
            recent += finished.name().equals(name) ? 1 : 0;
        }
        return recent < Math.max(MIN_PREFETCH, startableCount(name)) ? 0 : recent;
    }

    /** Returns the {@link #prefetchCount} for tasks that must start within this time. Plans with half of the time, as a margin. */
    public synchronized int prefetchCount(String name, Duration maxWait) {
        double slotNanos = lastFinished.stream()
                .filter(finished -> finished.name().equals(name))
                .mapToLong(Finished::slotNanos)
                .average()
                .orElse(0);
        int perSlot = (int) Math.min(MAX_PREFETCH, maxWait.toNanos() / 2.0 / slotNanos);
        return Math.min(prefetchCount(name) / 4, perSlot * slotCount(name));
    }

    /**
     * Returns how many tasks to claim in advance for the {@linkplain #isIdleInSharedSlots idle names} together. Short tasks that are spread
     * over many names give none of them a {@link #prefetchCount}. A single name counts little, because it says nothing about the others.
     */
    public synchronized int commonPrefetchCount() {
        if (waiting.size() > concurrency / 2 || finishingCapacity() <= 0) {
            return 0;
        }
        Map<String, Integer> recent = new HashMap<>();
        lastFinished.forEach(finished -> recent.merge(finished.name(), 1, Integer::sum));
        recent.keySet().removeAll(ownSlots.keySet());
        int total = recent.values().stream()
                .mapToInt(count -> Math.min(count, concurrency))
                .sum();
        return total <= Math.max(MIN_PREFETCH, concurrency) ? 0 : total;
    }

    /** Returns whether the name uses the shared slots, and has none of them now. */
    public synchronized boolean isIdleInSharedSlots(String name) {
        return !ownSlots.containsKey(name) && sharedSlots.used(name) == 0;
    }

    /** Returns whether no shared slot would be left if this name started as many tasks as it may. */
    public synchronized boolean fillsSharedSlots(String name) {
        return !ownSlots.containsKey(name) && sharedSlots.free() <= Math.max(0, sharedSlots.available(name));
    }

    /** Returns whether this node executes a stream of very short tasks. */
    public synchronized boolean hasStream() {
        return lastFinished.size() > MIN_STREAM;
    }

    /** Returns whether prefetched tasks can run before the pending outcomes are written. */
    synchronized boolean expectsMoreOutcomes() {
        return !waiting.isEmpty() && finishingCapacity() > 0;
    }

    /** Stops counting the finished tasks that have started too long ago. */
    public synchronized void forgetSlowTasks(long nowNanos) {
        lastFinished.removeIf(finished -> nowNanos - finished.startNanos() > PREFETCH_WINDOW.toNanos());
    }

    /** Returns for how many more tasks of this name there is a slot. */
    private int startableCount(String name) {
        int free = slotsOf(name).available(name);
        // One of these tasks may always start, even if long durable tasks hold all slots.
        boolean hasExtraSlot = free <= 0
                && mayUseExtraSlot.test(name)
                && withSlot()
                        .noneMatch(
                                claimed -> mayUseExtraSlot.test(claimed.task().name()));
        int startable = hasExtraSlot ? 1 : free;
        NodeConcurrency limit = limits.apply(name);
        return limit == null ? startable : Math.min(startable, limit.limit() - slotsUnder(limit));
    }

    private FairShares slotsOf(String name) {
        return slotsByName.getOrDefault(name, sharedSlots);
    }

    private int slotsUnder(NodeConcurrency limit) {
        return (int) withSlot()
                .filter(claimed -> limit.equals(claimed.task().stored().concurrency()))
                .count();
    }

    private Stream<ClaimedTask> withSlot() {
        Stream<ClaimedTask> oneForEachRun = tasks.stream()
                .filter(claimed -> claimed.state().hasSlot())
                .map(claimed -> claimed.run().members().getFirst())
                .distinct();
        return Stream.concat(oneForEachRun, overdue.stream());
    }

    private static int count(Collection<ClaimedTask> among, String name) {
        int count = 0;
        for (ClaimedTask claimed : among) {
            count += claimed.task().name().equals(name) ? 1 : 0;
        }
        return count;
    }
}

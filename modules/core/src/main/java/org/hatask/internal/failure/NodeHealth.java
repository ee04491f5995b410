package org.hatask.internal.failure;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.hatask.NodeHealthChangedEvent.Status;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * What this node thinks of all nodes, itself included: by the calls it makes, by what they say over the links, and by
 * whether they can be reached.
 *
 * <p>A call enters {@link #inFlight} when it begins and leaves it when it ends; {@link #tick}, called a few times a second by
 * one timer, goes through them, so that a call is judged while it still hangs and none needs a timer of its own. The monitor of this
 * object guards which nodes are known, who is left out and what is overdue; it is taken by the timer, and by a call only when that
 * meets an unknown node or changes the state of one. Order of monitors: this one, a call's, a node's.
 */
public final class NodeHealth implements Fitness {

    /** A timed-out attempt has had its full timeout if it lacks no more than this. */
    private static final Duration CLOSE = Duration.ofSeconds(1);

    private static final int REMEMBERED_RESTARTS = 100;

    /**
     * What a new process of the same name begins with: probes, or no work while people do not want it to have any.
     */
    private record Departure(String reason, boolean barred) {}

    private final FailureSettings settings;
    private final NodeBreakers registered;
    private final Supplier<ClusterView> view;
    private final Predicate<Node> reachable;
    private final Supplier<? extends Collection<SelfReport>> words;
    private final HealthListener listener;
    private final LongSupplier nanoTime;
    private final Clock clock;
    private final Blame blame;

    private final Map<String, NodeBreaker> breakers = new ConcurrentHashMap<>();
    private final Set<WatchedCall> inFlight = ConcurrentHashMap.newKeySet();
    private final Map<String, Condition> shown = new ConcurrentHashMap<>();

    /** By the ids of nodes that left while they got no work. */
    private final Map<String, Departure> leftUnwell = new LinkedHashMap<>();

    private volatile boolean calm = true;
    private volatile boolean anyBarred;
    private volatile boolean panic;
    private volatile List<SickTask> sickTasks = List.of();

    /**
     * @param registered where the nodes' circuit breakers are
     * @param longestTask the default timeout of a call; what is overdue is remembered for twice as long
     * @param view the cluster as it is now
     * @param reachable whether another node could be reached lately
     * @param words what the other nodes, and this one, have said of themselves last; one for each node that says anything
     * @param nanoTime monotonic clock, the one of the attempts' deadlines
     * @param clock for people
     */
    public NodeHealth(
            FailureSettings settings,
            NodeBreakers registered,
            Duration longestTask,
            Supplier<ClusterView> view,
            Predicate<Node> reachable,
            Supplier<? extends Collection<SelfReport>> words,
            HealthListener listener,
            LongSupplier nanoTime,
            Clock clock) {
        this.settings = settings;
        this.registered = registered;
        this.view = view;
        this.reachable = reachable;
        this.words = words;
        this.listener = listener;
        this.nanoTime = nanoTime;
        this.clock = clock;
        this.blame = new Blame(longestTask.multipliedBy(2), clock);
    }

    // --- for the dispatch

    @Override
    public List<Node> notBarred(List<Node> nodes) {
        return anyBarred
                ? nodes.stream().filter(node -> !breaker(node).isBarred()).toList()
                : nodes;
    }

    @Override
    public List<Node> fit(List<Node> nodes) {
        boolean allWell = calm;
        Node self = view.get().self();
        List<Node> fit = null;
        for (int i = 0; i < nodes.size(); i++) {
            Node node = nodes.get(i);
            boolean takes = isReachable(node, self) && (allWell || breaker(node).takesNow());
            if (!takes && fit == null) {
                fit = new ArrayList<>(nodes.subList(0, i));
            } else if (takes && fit != null) {
                fit.add(node);
            }
        }
        return fit == null ? nodes : fit;
    }

    @Override
    public List<Node> couldBeFit(List<Node> nodes) {
        Node self = view.get().self();
        return nodes.stream()
                .filter(node -> isReachable(node, self) && breaker(node).isOpenForWork())
                .toList();
    }

    @Override
    public List<Node> lastResort(List<Node> nodes) {
        Node self = view.get().self();
        List<Node> usable =
                nodes.stream().filter(node -> isReachable(node, self)).toList();
        return usable.isEmpty() ? nodes : usable;
    }

    private boolean isReachable(Node node, Node self) {
        return node.isSameProcessAs(self) || reachable.test(node);
    }

    @Override
    public @Nullable Trial begin(Node node, Attempt attempt, boolean anyway, long now) {
        NodeBreaker breaker = breaker(node);
        int generation = breaker.begin(anyway);
        if (generation == NodeBreaker.DENIED) {
            return null;
        }
        WatchedCall call = new WatchedCall(breaker, attempt, generation, now);
        inFlight.add(call);
        return call;
    }

    private NodeBreaker breaker(Node node) {
        NodeBreaker known = breakers.get(node.incarnation());
        return known != null ? known : meet(node);
    }

    /** It has joined since the last tick; or it has left since the caller chose it, and then what it answers tells nothing. */
    private synchronized NodeBreaker meet(Node node) {
        followMembers();
        NodeBreaker member = breakers.get(node.incarnation());
        return member != null ? member : new NodeBreaker(node, registered.unlisted(node), settings, nanoTime);
    }

    private NodeBreaker newBreaker(Node node) {
        NodeBreaker created = new NodeBreaker(node, registered.add(node), settings, nanoTime);
        Departure former = leftUnwell.remove(node.id());
        if (former != null && former.barred()) {
            created.bar();
            anyBarred = true;
            calm = false;
        } else if (former != null) {
            created.beginProbing("it was started again after " + former.reason());
            created.setEjected(true);
            calm = false;
        }
        return created;
    }

    /** A call under way. Its monitor guards what it has told already. */
    private final class WatchedCall implements Trial {

        private final NodeBreaker breaker;
        private final Attempt attempt;
        private final int generation;
        private final long begunNanos;
        private boolean told;

        WatchedCall(NodeBreaker breaker, Attempt attempt, int generation, long begunNanos) {
            this.breaker = breaker;
            this.attempt = attempt;
            this.generation = generation;
            this.begunNanos = begunNanos;
        }

        /** Its identity counts; its time tells where it stands in a set, cheaper than the object's own hash. */
        @Override
        public int hashCode() {
            return Long.hashCode(begunNanos);
        }

        @Override
        public boolean equals(Object other) {
            return this == other;
        }

        @Override
        public void ended(Outcome ended, long now) {
            if (!inFlight.remove(this)) {
                return;
            }
            long took = now - begunNanos;
            Evidence evidence = Evidence.of(ended, took, slowAfter(), allotted(), timeout());
            boolean moved = tell(evidence, took);
            if (ended instanceof Outcome.Unknown unknown
                    && unknown.timedOut()
                    && took + CLOSE.toNanos() >= timeout()
                    && timeout() >= TaskDefinition.LONG_TIMEOUT.toNanos()) {
                longCallTimedOut(this, took);
                moved = true;
            }
            if (moved) {
                judge();
            }
        }

        @Override
        public void abandoned() {
            if (inFlight.remove(this)) {
                tell(Evidence.NONE, 0);
            }
        }

        /** Counts once, whatever becomes of it later; whether that changed the node's state. */
        private synchronized boolean tell(Evidence evidence, long took) {
            if (told) {
                return false;
            }
            told = true;
            if (evidence == Evidence.NONE) {
                breaker.giveBack(generation);
                return false;
            }
            return breaker.record(generation, evidence == Evidence.BAD, took, slowAfter());
        }

        void watch(long now) {
            long runs = now - begunNanos;
            if (runs > slowAfter()) {
                tell(Evidence.BAD, runs);
            }
        }

        private long slowAfter() {
            return attempt.task().slowAfter().toNanos();
        }

        private long timeout() {
            return attempt.task().timeout().toNanos();
        }

        private long allotted() {
            return attempt.deadlineNanos() - begunNanos;
        }

        Overdue overdue(long runningNanos) {
            return new Overdue(
                    attempt.task().name(), attempt.taskId(), breaker.node().id(), runningNanos / 1_000_000);
        }
    }

    // --- the passing of time

    /** Judges everything anew. Called by one timer, a few times a second. */
    public synchronized void tick() {
        long now = nanoTime.getAsLong();
        followMembers();
        inFlight.forEach(call -> call.watch(now));
        judgeOverdue(now);
        breakers.values().forEach(NodeBreaker::tick);
        judge();
    }

    private void followMembers() {
        List<Node> members = view.get().members();
        breakers.values().removeIf(breaker -> {
            if (members.stream().anyMatch(breaker.node()::isSameProcessAs)) {
                registered.keep(breaker.breaker());
                return false;
            }
            registered.remove(breaker.breaker());
            if (breaker.isSick()) {
                remember(breaker);
            }
            show(breaker);
            shown.remove(breaker.node().incarnation());
            return true;
        });
        // Only now: a new process begins with what the former of its name has left.
        members.forEach(node -> breakers.computeIfAbsent(node.incarnation(), incarnation -> newBreaker(node)));
    }

    private void remember(NodeBreaker breaker) {
        leftUnwell.put(breaker.node().id(), new Departure(String.valueOf(breaker.reason()), breaker.isBarred()));
        if (leftUnwell.size() > REMEMBERED_RESTARTS) {
            leftUnwell.remove(leftUnwell.keySet().iterator().next());
        }
    }

    /** Condemns nodes on which a task is overdue, and acquits them when it has ended. */
    private void judgeOverdue(long now) {
        Collection<SelfReport> said = words.get();
        List<Overdue> all = new ArrayList<>();
        said.forEach(word -> all.addAll(word.overdue()));
        blame.update(all, now).forEach(listener::sickTask);
        sickTasks = blame.sickTasks();

        Map<String, SelfReport> words = new HashMap<>();
        said.forEach(word -> words.put(word.incarnation(), word));
        for (NodeBreaker breaker : breakers.values()) {
            String id = breaker.node().id();
            SelfReport word = words.get(breaker.node().incarnation());
            String why = word == null ? null : word.suspect();
            if (word != null) {
                for (Overdue entry : word.overdue()) {
                    why = why == null ? guilt(entry, id) : why;
                }
            }
            if (why != null) {
                breaker.condemn(why);
            } else {
                breaker.acquit("the task that was stuck on it has ended");
            }
            heard(breaker, word != null);
        }
    }

    private @Nullable String guilt(Overdue entry, String nodeId) {
        return entry.nodeId().equals(nodeId) && blame.isBlamed(entry.task(), nodeId)
                ? "task " + entry.task() + " (" + entry.taskId() + ") has not ended within its timeout"
                : null;
    }

    /** Quarantines the node, unless the task is to blame. Long calls are too rare to fill the window of a circuit breaker. */
    private synchronized void longCallTimedOut(WatchedCall call, long tookNanos) {
        List<Overdue> all = new ArrayList<>();
        all.add(call.overdue(tookNanos));
        words.get().forEach(word -> all.addAll(word.overdue()));
        blame.update(all, nanoTime.getAsLong()).forEach(listener::sickTask);
        sickTasks = blame.sickTasks();
        String why = guilt(call.overdue(tookNanos), call.breaker.node().id());
        if (why != null) {
            call.breaker.quarantine(why);
        }
    }

    /** It is reachable again when a link is there, and not just because it may be tried again. */
    private void heard(NodeBreaker breaker, boolean speaks) {
        ClusterView now = view.get();
        boolean leaving = now.members().stream()
                .anyMatch(node -> node.isSameProcessAs(breaker.node()) && node.state() == NodeState.DRAINING);
        if (!isReachable(breaker.node(), now.self()) && !leaving) {
            breaker.notReached();
        } else if (speaks || leaving || !breaker.isUnreachable()) {
            breaker.reached();
        }
    }

    /** Decides who is left out, and says what has changed. */
    private synchronized void judge() {
        List<EjectionGuard.Standing> living = new ArrayList<>();
        for (Node node : view.get().members()) {
            NodeBreaker breaker = breakers.get(node.incarnation());
            if (breaker != null && node.takesTasks() && !breaker.isUnreachable() && !breaker.isBarred()) {
                living.add(new EjectionGuard.Standing(node.incarnation(), breaker.isSick(), breaker.sickSince()));
            }
        }
        EjectionGuard.Verdict verdict = EjectionGuard.judge(living, settings.maxEjected());
        boolean well = true;
        boolean barred = false;
        for (NodeBreaker breaker : breakers.values()) {
            breaker.setEjected(breaker.isBarred()
                    || verdict.ejected().contains(breaker.node().incarnation()));
            well &= breaker.isPlain();
            barred |= breaker.isBarred();
        }
        calm = well;
        anyBarred = barred;
        if (verdict.panic() != panic) {
            panic = verdict.panic();
            int sick =
                    (int) living.stream().filter(EjectionGuard.Standing::sick).count();
            listener.panicChanged(panic, sick, living.size());
        }
        breakers.values().forEach(this::show);
    }

    private void show(NodeBreaker breaker) {
        breaker.takePhases().forEach(phase -> show(breaker.node(), phase.status(), phase.reason()));
    }

    private void show(Node node, Status status, @Nullable String reason) {
        String incarnation = node.incarnation();
        Condition before = shown.get(incarnation);
        if (before == null) {
            before = new Condition(Status.UP, null, clock.instant());
            shown.put(incarnation, before);
        }
        if (before.status() != status) {
            Condition after = new Condition(status, reason, clock.instant());
            shown.put(incarnation, after);
            listener.healthChanged(node, before, after);
        } else if (reason != null && !reason.equals(before.reason())) {
            shown.put(incarnation, new Condition(status, reason, before.since()));
        }
    }

    // --- for others

    @Override
    public Condition condition(Node node) {
        Condition known = shown.get(node.incarnation());
        return known != null ? known : new Condition(Status.UP, null, Instant.EPOCH);
    }

    /** Whether so many nodes look sick that all are used. */
    public boolean isPanic() {
        return panic;
    }

    /** Tasks that were overdue on several nodes lately. */
    public List<SickTask> sickTasks() {
        return sickTasks;
    }

    /** Whether a task that is overdue here is so by the fault of this node, and not the task's own or another node's. */
    public synchronized boolean isBlamed(String task, String nodeId) {
        return blame.isBlamed(task, nodeId);
    }

    /** Whether there is another node that can take the work of this one. */
    public boolean hasHealthyOthers() {
        ClusterView now = view.get();
        return now.members().stream()
                .filter(node -> !node.isSameProcessAs(now.self()) && node.takesTasks())
                .map(node -> condition(node).status())
                .anyMatch(status -> status != Status.UNREACHABLE && status != Status.SUSPECT && status != Status.SICK);
    }
}

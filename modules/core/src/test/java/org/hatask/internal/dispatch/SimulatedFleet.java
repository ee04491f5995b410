package org.hatask.internal.dispatch;

import static org.hatask.internal.cluster.NodeBuilder.aNode;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.attempt.TaskObserver.CallObserver;
import org.hatask.internal.balance.AvoidingChooser;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.CallCounter;
import org.hatask.internal.health.FailureSettings;
import org.hatask.internal.health.HealthListener;
import org.hatask.internal.health.HealthReport;
import org.hatask.internal.health.NodeBreakers;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of one task on a simulated clock. A {@link Caller} has the real {@link Execution}, {@link CallQueue}, {@link Verdict} and
 * {@link NodeHealth}. The dispatcher, the links and the executors need threads, so this class models them. Times are nanoseconds.
 */
final class SimulatedFleet extends SimulatedClock {

    static final long FOREVER = Duration.ofDays(1).toNanos();
    static final long ELECTION_WAIT = 30 * SECOND;

    /** How long a silent node stays a member. Its links close after half of this time. */
    static final long SESSION_TIMEOUT = 10 * SECOND;

    /** The duration of a call with bad input, which throws at once on every node. */
    static final long BAD_INPUT = 0;

    private static final Outcome THREW = Outcome.Failed.of(new IllegalStateException());
    private static final long WATCHDOG_INTERVAL = 50 * MILLI;
    private static final FailureSettings FAILURE_SETTINGS =
            new FailureSettings(80, Duration.ofSeconds(60), 10, Duration.ofSeconds(30), Duration.ofMinutes(5), 50);

    private final Map<String, Worker> workers = new LinkedHashMap<>();
    private final List<Caller> callers = new ArrayList<>();
    private final Set<SimulatedCall> openCalls = new LinkedHashSet<>();
    private final TaskDefinition task;
    private final long latency;
    private final Random random;
    private long lastNumber;

    /** @param latency the time of a message in one direction */
    SimulatedFleet(TaskDefinition task, long latency, long seed) {
        this.task = task;
        this.latency = latency;
        this.random = new Random(seed);
    }

    void runUntilCallsEnd() {
        while (!openCalls.isEmpty()) {
            runNextEvent();
        }
    }

    /** Returns the unfinished calls, oldest first. */
    Stream<SimulatedCall> openCalls() {
        return openCalls.stream();
    }

    /** Creates a node, which is no member until it {@linkplain Worker#join joins}. */
    Worker newWorker(int slots, double slowness) {
        Worker worker = new Worker("n" + (workers.size() + 1), slots, slowness);
        workers.put(worker.node.id(), worker);
        return worker;
    }

    Caller newCaller() {
        Caller caller = new Caller("c" + (callers.size() + 1));
        callers.add(caller);
        return caller;
    }

    private void publishMembers() {
        callers.forEach(Caller::updateView);
    }

    private enum State {
        ABSENT,
        UP,
        DRAINING,
        /** The node does nothing, but its links are still open. */
        FROZEN,
        UNREACHABLE
    }

    /** An attempt on its way to a node, or on that node. */
    private static final class Job {

        final SimulatedCall call;
        final Attempt attempt;
        final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        long nextReport;
        long acceptedAt;
        long startedAt;

        Job(SimulatedCall call, Attempt attempt) {
            this.call = call;
            this.attempt = attempt;
        }
    }

    /** A node that executes calls, in the order of their arrival. */
    final class Worker {

        final int slots;
        final double slowness;
        private final Deque<Job> queue = new ArrayDeque<>();
        private final Set<Job> running = new LinkedHashSet<>();
        private final Set<Job> unanswered = new LinkedHashSet<>();
        private final CallCounter counter = new CallCounter(
                FAILURE_SETTINGS.window(),
                () -> Stream.concat(running.stream(), queue.stream())
                        .map(this::times)
                        .toList(),
                now);
        private Node node;
        private State state = State.ABSENT;
        private long freeSince;
        private HealthReport report;

        /** The most attempts that one caller has had open on this node. */
        int mostOpenAttempts;

        Outcome result = new Outcome.Succeeded(null);

        /** The share of its calls in which the node throws at once. */
        double throwingShare;

        private Worker(String id, int slots, double slowness) {
            this.slots = slots;
            this.slowness = slowness;
            this.node = aNode(id, id + "-a").build().withSlots(Map.of(task.name(), slots));
            sendHeartbeat();
        }

        Node node() {
            return node;
        }

        Worker withoutPublishedSlots() {
            node = node.withSlots(Map.of());
            return this;
        }

        Worker join() {
            state = State.UP;
            freeSince = now;
            every(WATCHDOG_INTERVAL, this::reportWaits);
            after(random.nextLong(SECOND), () -> every(SECOND, this::sendHeartbeat));
            publishMembers();
            return this;
        }

        /** Refuses new calls, and finishes the accepted ones. The callers see the new state a little later. */
        void drain() {
            state = State.DRAINING;
            after(200 * MILLI, () -> {
                node = node.withState(NodeState.DRAINING);
                publishMembers();
            });
        }

        void publishFailingMark() {
            node = node.withMarks(
                    new NodeMarks(false, null, Map.of(task.name(), "keeps failing"), null, false, Map.of(), List.of()));
            publishMembers();
        }

        void freeze() {
            state = State.FROZEN;
            after(SESSION_TIMEOUT / 2, this::closeLinks);
            after(SESSION_TIMEOUT, this::leave);
        }

        void die() {
            closeLinks();
            after(SESSION_TIMEOUT, this::leave);
        }

        private void closeLinks() {
            state = State.UNREACHABLE;
            unanswered.forEach(job -> after(latency, () -> job.outcome.complete(new Outcome.Unknown("lost", false))));
        }

        void leave() {
            state = State.ABSENT;
            publishMembers();
        }

        /** Lets another caller keep all slots busy for ever, with calls of this duration. */
        void holdSlots(long duration) {
            for (int i = 0; i < slots; i++) {
                SimulatedCall foreign = new SimulatedCall(duration);
                Job job = new Job(foreign, new Attempt(task, "foreign", 1, 0, FOREVER, "other"));
                repeat(job);
            }
        }

        private void repeat(Job job) {
            job.outcome.thenRun(() -> after(latency, () -> repeat(new Job(job.call, job.attempt))));
            receive(job);
        }

        /** Returns for how long the node has had a slot that a call could use. */
        long freeFor() {
            return state == State.UP && running.size() < slots ? now - freeSince : 0;
        }

        private boolean isWorking() {
            return state == State.UP || state == State.DRAINING;
        }

        private boolean isReachable() {
            return isWorking() || state == State.FROZEN;
        }

        private void sendHeartbeat() {
            if (state != State.FROZEN) {
                List<String> overloaded = queue.isEmpty() ? List.of() : List.of(task.name());
                List<String> full = running.size() < slots ? List.of() : List.of(task.name());
                report = new HealthReport(node.incarnation(), overloaded, full, counter.counts(now));
            }
        }

        private OpenAttempt times(Job job) {
            Duration runningFor = Duration.ofNanos(running.contains(job) ? now - job.startedAt : 0);
            return new OpenAttempt(task, job.attempt.timeout(), Duration.ofNanos(now - job.acceptedAt), runningFor);
        }

        private CompletableFuture<Outcome> send(SimulatedCall call, Attempt attempt) {
            if (!isReachable()) {
                return CompletableFuture.completedFuture(new Outcome.NotSent("no link"));
            }
            Job job = new Job(call, attempt);
            call.sentTo.add(this);
            call.lastAttempt = attempt;
            unanswered.add(job);
            long open = unanswered.stream()
                    .filter(other -> other.attempt.callerNode().equals(attempt.callerNode()))
                    .count();
            mostOpenAttempts = Math.max(mostOpenAttempts, (int) open);
            job.outcome.thenAccept(outcome -> {
                unanswered.remove(job);
                after(latency, () -> stop(job));
            });
            after(latency, () -> receive(job));
            return job.outcome;
        }

        private void receive(Job job) {
            if (state == State.DRAINING) {
                respond(job, new Outcome.Refused(Refusal.DRAINING, "draining"));
            } else if (state == State.UP) {
                job.nextReport = now + WATCHDOG_INTERVAL;
                job.acceptedAt = now;
                queue.add(job);
                startJobs();
            }
        }

        private void startJobs() {
            while (isWorking() && running.size() < slots && !queue.isEmpty()) {
                Job job = queue.remove();
                running.add(job);
                job.startedAt = now;
                job.call.startedOn.add(this);
                job.call.waitingSince = null;
                boolean throwsAtOnce =
                        job.call.duration == BAD_INPUT || (throwingShare > 0 && random.nextDouble() < throwingShare);
                after(throwsAtOnce ? 0 : (long) (job.call.duration * slowness), () -> {
                    if (isWorking() && running.contains(job)) {
                        counter.record(times(job), throwsAtOnce ? THREW : result, now);
                        respond(job, throwsAtOnce ? THREW : result);
                        stop(job);
                    }
                });
            }
        }

        private void stop(Job job) {
            boolean wasFull = running.size() == slots;
            queue.remove(job);
            if (running.remove(job) && wasFull) {
                freeSince = now;
            }
            startJobs();
        }

        private void respond(Job job, Outcome outcome) {
            after(latency, () -> job.outcome.complete(outcome));
        }

        private void reportWaits() {
            for (Job job : queue) {
                SlotListener listener = job.attempt.slotListener();
                if (isWorking() && listener != null && now >= job.nextReport) {
                    job.nextReport = now + SlotListener.WAIT_REPORT_INTERVAL.toNanos() - WATCHDOG_INTERVAL;
                    after(latency, () -> {
                        if (!job.outcome.isDone() && listener.onWaiting()) {
                            after(latency, () -> handBack(job));
                        }
                    });
                }
            }
        }

        private void handBack(Job job) {
            if (isWorking() && queue.remove(job)) {
                respond(job, new Outcome.Refused(Refusal.HANDED_BACK, "handed back"));
            }
        }
    }

    /** A node that makes calls, and executes none. Its strategy chooses at random. */
    final class Caller implements HealthListener {

        /** The changes of health that this node has found. */
        final Map<String, NodeCondition> alarms = new HashMap<>();

        /** The time that is left for each new call, as in a calling task; null for no limit. */
        @Nullable
        Duration remainingTime;

        final CircuitBreakerRegistry breakers = CircuitBreakerRegistry.ofDefaults();
        final NodeHealth health;
        private final Node self;
        private final CallEnvironment environment;
        private final CallQueues queues;
        private final RetryPolicy retry = RetryPolicy.forCalls(task.retry());
        private final RetryBudget budget = new RetryBudget(0.2, RetryBudget.MIN_PER_SECOND, () -> now);
        private ClusterView view;

        private Caller(String id) {
            self = aNode(id, id + "-a").acceptsTasks(false).build();
            view = currentView();
            health = new NodeHealth(
                    FAILURE_SETTINGS,
                    new NodeBreakers(breakers, FAILURE_SETTINGS, () -> now, Clock.systemUTC()),
                    () -> view,
                    node -> workers.get(node.id()).isReachable(),
                    () -> workers.values().stream()
                            .filter(Worker::isReachable)
                            .map(worker -> worker.report)
                            .toList(),
                    this,
                    () -> now,
                    Clock.systemUTC(),
                    new IdleSleep());
            queues = new CallQueues(health, () -> now);
            environment = new CallEnvironment(
                    () -> view,
                    new Routing(
                            new AvoidingChooser(
                                    (which, key, nodes) -> Optional.of(nodes.get(random.nextInt(nodes.size()))),
                                    (which, node) -> health.isAvoided(node)),
                            new Verdict(() -> view, health, () -> now),
                            budget),
                    new WaitRules(
                            Duration.ofNanos(ELECTION_WAIT),
                            MasterWaitPolicy.ELECTED,
                            new MissingMasters(Duration.ofNanos(ELECTION_WAIT)),
                            () -> null,
                            any -> false),
                    () -> false,
                    node -> false,
                    node -> false,
                    () -> now,
                    new KeyQueues(1),
                    new WaitLimit(),
                    queues,
                    new LogThrottle<>(Duration.ofMinutes(1)));
            health.tick();
            every(250 * MILLI, health::tick);
        }

        private ClusterView currentView() {
            Stream<Node> members = workers.values().stream()
                    .filter(worker -> worker.state != State.ABSENT)
                    .map(Worker::node);
            return new ClusterView(
                    self,
                    Stream.concat(Stream.of(self), members).toList(),
                    null,
                    null,
                    null,
                    1,
                    OperatorCommands.NONE,
                    Assignment.NONE,
                    new CompletableFuture<>());
        }

        private void updateView() {
            ClusterView before = view;
            view = currentView();
            queues.forgetDepartedNodes(view);
            before.changed().complete(null);
        }

        SimulatedCall call(long duration) {
            return call(duration, 1, 0);
        }

        List<SimulatedCall> fanOut(int count, long duration) {
            return Stream.generate(() -> call(duration)).limit(count).toList();
        }

        SimulatedCall call(long duration, long thread, int depth) {
            Call call = newCall(thread, depth);
            budget.recordCall();
            SimulatedCall simulated = new SimulatedCall(duration);
            simulated.start(new Execution(call, new BalancedTarget(call, environment), CallObserver.NONE, environment));
            return simulated;
        }

        private Call newCall(long thread, int depth) {
            return new Call(
                    task,
                    "t" + ++lastNumber,
                    retry,
                    "",
                    false,
                    null,
                    CallKeys.NONE,
                    Set.of(),
                    depth,
                    thread,
                    remainingTime,
                    Duration.ZERO);
        }

        /** Occupies and counts the places that a new call would find on the node. */
        int takeFreePlaces(Worker worker) {
            CallQueue.Ticket ticket = queues.of(newCall(1, 0)).newTicket(1, now, now);
            int places = 0;
            while (ticket.hasTurn(Set.of(), now) && ticket.tryOccupy(worker.node, time -> List.of(), now) != null) {
                places++;
            }
            return places;
        }

        @Override
        public void healthChanged(Node node, NodeCondition before, NodeCondition after) {
            alarms.putIfAbsent(node.id(), after);
        }

        @Override
        public void slownessChanged(Node node, @Nullable String reason) {}

        @Override
        public void panicChanged(boolean panic, int sick, int living) {}
    }

    /** Performs the actions of one {@link Execution}, as the {@link Dispatcher} does for a future. */
    final class SimulatedCall {

        /** The time that the method takes on a node with a slowness of 1. */
        final long duration;

        final List<Worker> sentTo = new ArrayList<>();
        final List<Worker> startedOn = new ArrayList<>();
        Attempt lastAttempt;

        /** 0 while the call is unfinished. */
        long endedAt;

        @Nullable
        Throwable error;

        /** Null while the method runs. */
        private @Nullable Long waitingSince = now;

        private CompletableFuture<Outcome> pending = CompletableFuture.completedFuture(null);
        private Execution execution;

        private SimulatedCall(long duration) {
            this.duration = duration;
        }

        /** Returns for how long the call has waited at its caller or on a working node. */
        long waitingFor() {
            boolean isLost = !pending.isDone() && !sentTo.get(sentTo.size() - 1).isWorking();
            return waitingSince == null || isLost ? 0 : now - waitingSince;
        }

        void cancel() {
            if (openCalls.remove(this)) {
                pending.complete(new Outcome.Cancelled());
                execution.abandon();
            }
        }

        private void start(Execution newExecution) {
            execution = newExecution;
            openCalls.add(this);
            advance();
        }

        private void advance() {
            Action action = execution.next();
            if (action instanceof Action.SendAttempt send) {
                pending = workers.get(send.node().id()).send(this, send.attempt());
                completeAfter(send.attempt().deadlineNanos() - now, pending, new Outcome.Unknown("timed out", true));
                pending.thenAccept(outcome -> resume(() -> {
                    if (!(outcome instanceof Outcome.Refused)) {
                        waitingSince = now;
                    }
                    execution.onOutcome(send.node(), outcome);
                    advance();
                }));
            } else if (action instanceof Action.Wait wait) {
                CompletableFuture<Boolean> timer = new CompletableFuture<>();
                completeAfter(wait.atMost().toNanos(), timer, true);
                CompletableFuture.anyOf(wait.wake(), timer).thenRun(() -> resume(this::advance));
            } else {
                error = action instanceof Action.Throw failure ? failure.error() : null;
                endedAt = now;
                openCalls.remove(this);
            }
        }

        private <T> void completeAfter(long delay, CompletableFuture<T> future, T value) {
            after(delay, () -> future.complete(value));
        }

        /** The threads of a dispatcher continue their calls in any order. */
        private void resume(Runnable action) {
            after(random.nextLong(1000, 20_000), () -> {
                if (openCalls.contains(this)) {
                    action.run();
                }
            });
        }
    }
}

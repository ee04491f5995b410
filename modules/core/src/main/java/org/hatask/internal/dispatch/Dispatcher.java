package org.hatask.internal.dispatch;

import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.OffRole;
import org.hatask.TaskArgumentException;
import org.hatask.TaskContext;
import org.hatask.TaskRejectedException;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Nesting;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.ScheduledTimes;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.execute.ValueCopier;
import org.hatask.internal.failure.NodeHealthGate;
import org.hatask.internal.link.TaskTransport;
import org.jspecify.annotations.Nullable;

/**
 * Carries out what an {@link Execution} decides. The caller of a method that returns its value blocks meanwhile; a call of a method that returns
 * a future holds no thread. The method itself always runs on a thread of an executor, on this node or another. Thread-safe.
 */
public final class Dispatcher implements AutoCloseable {

    private final ClusterState cluster;
    private final TaskExecutor executor;
    private final TaskTransport transport;
    private final NodeLoads loads;
    private final RetryBudget budget;
    private final Executor callbacks;
    private final ValueCopier copier;
    private final Execution.Environment environment;
    private final Map<String, TaskCallState> statesByTask = new ConcurrentHashMap<>();
    private final TaskIds taskIds;
    private final Explainer explainer;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private volatile @Nullable Long lastStop;

    /** Counts the unfinished calls. {@link #awaitCalls} replaces the counter, so that later calls are not waited for. */
    private volatile AtomicInteger openCalls = new AtomicInteger();

    /** What is kept of a task: by name, in one place, so that a call looks it up once. */
    private record TaskCallState(RetryPolicy retry, TaskStatistics statistics, DecisionLog decisions) {}

    /**
     * @param fitness which nodes are fit for work
     * @param operated whether the operator alone decides who is master, so that none comes by itself
     * @param loads is told what this node has in flight on others
     * @param budget pays for what is executed again
     * @param electionWait how long a call waits for a node that can take it
     * @param callbacks where calls that hold no thread go on, and where what depends on their futures runs
     * @param observer told of every call
     * @param byValue hands over what is executed on this node
     */
    public Dispatcher(
            ClusterState cluster,
            TaskExecutor executor,
            TaskTransport transport,
            NodeChooser chooser,
            NodeHealthGate fitness,
            boolean operated,
            NodeLoads loads,
            RetryBudget budget,
            Duration electionWait,
            Executor callbacks,
            TaskObserver observer,
            ValueCopier byValue) {
        this.cluster = cluster;
        this.executor = executor;
        this.transport = transport;
        this.loads = loads;
        this.budget = budget;
        this.callbacks = callbacks;
        this.copier = byValue;
        this.taskIds = new TaskIds(cluster.view().self().incarnation());
        Predicate<Node> gone = node -> !isSelf(node) && transport.isGone(node);
        this.explainer = new Explainer(chooser, fitness, budget, System::nanoTime, Clock.systemUTC());
        cluster.addListener((before, after) -> {
            if (Stream.concat(before.members().stream(), after.members().stream())
                    .anyMatch(node -> node.state() == NodeState.DRAINING)) {
                lastStop = System.nanoTime();
            }
        });
        this.environment = new Execution.Environment(
                cluster::view,
                chooser,
                fitness,
                operated ? MasterWaitPolicy.manual(gone) : MasterWaitPolicy.ELECTED,
                stopped::isDone,
                electionWait,
                () -> lastStop,
                System::nanoTime,
                budget,
                observer);
    }

    /**
     * Executes the task somewhere and returns what it returns.
     *
     * @throws Throwable what the method throws, or a {@link org.hatask.HaException}
     */
    public @Nullable Object call(TaskDefinition task, @Nullable Object[] arguments) throws Throwable {
        int depth = checkedDepth(task);
        ValueCopier.ArgumentSnapshot written = copier.snapshot(task, arguments);
        TaskCallState memory = stateOf(task);
        Execution execution = newExecution(task, memory, arguments, depth);
        Runnable finished = register();
        try {
            return call(execution, task, memory, written);
        } finally {
            finished.run();
            execution.abandon();
        }
    }

    /** Registers a call, and returns the action to run when it has finished. */
    private Runnable register() {
        Runnable finished = executor.registerCall();
        AtomicInteger counter = openCalls;
        counter.incrementAndGet();
        return () -> {
            counter.decrementAndGet();
            finished.run();
        };
    }

    /** Blocks until the calls that this node has made so far have finished, or the time is over. */
    public void awaitCalls(Duration atMost) {
        AtomicInteger counter = openCalls;
        openCalls = new AtomicInteger();
        long end = System.nanoTime() + atMost.toNanos();
        while (counter.get() > 0 && end - System.nanoTime() > 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    private static int checkedDepth(TaskDefinition task) {
        int depth = Nesting.depthOfNextCall();
        if (depth > Nesting.MAX_DEPTH) {
            throw new TaskRejectedException(
                    "Task " + task + " was not executed: calls of tasks are nested more than " + Nesting.MAX_DEPTH
                            + " deep. End the recursion earlier, or use a loop or a durable task.",
                    task.name(),
                    null);
        }
        return depth;
    }

    private @Nullable Object call(
            Execution execution, TaskDefinition task, TaskCallState memory, ValueCopier.ArgumentSnapshot arguments)
            throws Throwable {
        while (true) {
            Step step = execution.next();
            if (step instanceof Step.SendAttempt tried) {
                CompletableFuture<Outcome> pending = start(tried, arguments);
                execution.onOutcome(
                        tried.node(), normalize(tried.node(), tried.attempt(), await(tried.attempt(), pending)));
            } else if (step instanceof Step.QueryOutcome ask) {
                CompletableFuture<Outcome> pending = transport.queryOutcome(ask.node(), ask.attempt(), ask.callId());
                execution.onOutcome(ask.node(), normalize(ask.node(), ask.attempt(), await(ask.attempt(), pending)));
            } else if (step instanceof Step.Wait wait) {
                await(task, wait);
            } else if (step instanceof Step.Return finished) {
                record(memory, false, execution);
                return finished.value();
            } else if (step instanceof Step.Throw failed) {
                record(memory, true, execution);
                throw failed.error();
            }
        }
    }

    private static Outcome await(Attempt attempt, CompletableFuture<Outcome> pending) {
        try {
            return pending.isDone()
                    ? pending.get()
                    : pending.get(attempt.deadlineNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            pending.cancel(true);
            return timeoutOutcome(attempt);
        } catch (InterruptedException e) {
            pending.cancel(true);
            Thread.currentThread().interrupt();
            return new Outcome.Cancelled();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof HaException refused) {
                throw refused;
            }
            throw new IllegalStateException("A transport completed an attempt with an exception", e.getCause());
        }
    }

    /** What the caller gets to see of an outcome: the same whether it comes from this node or from another. */
    private Outcome normalize(Node node, Attempt attempt, Outcome outcome) {
        if (!isSelf(node)) {
            return outcome.decode();
        }
        boolean timedOut = outcome instanceof Outcome.Unknown unknown
                && unknown.timedOut()
                && System.nanoTime() - attempt.deadlineNanos() >= 0;
        return timedOut ? timeoutOutcome(attempt) : copier.copyOutcome(attempt.task(), outcome);
    }

    private static Outcome.Unknown timeoutOutcome(Attempt attempt) {
        return new Outcome.Unknown("no answer within " + attempt.task().timeoutText(), true);
    }

    private void await(TaskDefinition task, Step.Wait wait) {
        if (cluster.isStartupThread()) {
            throw new TaskRejectedException(
                    "Task " + task + " was not executed: it was called while the application starts, by the"
                            + " thread that starts it, as from @PostConstruct. The node joins its cluster at the end of the start, so the"
                            + " call would wait for itself. Call it from an ApplicationRunner or an @EventListener of"
                            + " ApplicationReadyEvent.",
                    task.name(),
                    null);
        }
        try {
            wakeUp(stateOf(task), wait).get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException(
                    "The caller of task " + task + " was interrupted while it waited for a node");
        } catch (ExecutionException e) {
            throw new IllegalStateException("A wait never fails", e);
        }
    }

    /**
     * Completes when the wait is over. The timer is one of the three so that it always completes: only then does it leave
     * nothing behind on the other two, which may live long.
     */
    private CompletableFuture<?> wakeUp(TaskCallState memory, Step.Wait wait) {
        CompletableFuture<Void> timer = new CompletableFuture<Void>()
                .completeOnTimeout(null, wait.atMost().toNanos(), TimeUnit.NANOSECONDS);
        CompletableFuture<?> woken = CompletableFuture.anyOf(wait.wake(), stopped, timer);
        if (wait.obstacle() != null) {
            memory.statistics().recordBlocked(wait.obstacle(), woken);
        }
        return woken;
    }

    /** Starts a call of a method that returns a future, without blocking. Cancelling the future stops the attempt. */
    public CompletableFuture<@Nullable Object> callAsync(TaskDefinition task, @Nullable Object[] arguments) {
        int depth;
        ValueCopier.ArgumentSnapshot written;
        try {
            depth = checkedDepth(task);
            written = copier.snapshot(task, arguments);
        } catch (TaskArgumentException | TaskRejectedException e) {
            return CompletableFuture.failedFuture(e);
        }
        TaskCallState memory = stateOf(task);
        AsyncCall call = new AsyncCall(memory, written, newExecution(task, memory, arguments, depth), depth);
        Runnable finished = register();
        call.result.whenComplete((value, error) -> finished.run());
        call.advance();
        return call.result;
    }

    /** A call that holds no thread. Its steps follow each other, so only one thread is in it at a time. */
    private final class AsyncCall {

        private final TaskCallState memory;
        private final ValueCopier.ArgumentSnapshot arguments;
        private final Execution execution;
        private final int depth;
        private final CompletableFuture<@Nullable Object> result = new CompletableFuture<>();

        /** What is under way for it, to be cancelled with it. */
        private volatile @Nullable CompletableFuture<Outcome> inFlight;

        AsyncCall(TaskCallState memory, ValueCopier.ArgumentSnapshot arguments, Execution execution, int depth) {
            this.memory = memory;
            this.arguments = arguments;
            this.execution = execution;
            this.depth = depth;
        }

        private void cancelIfCancelled() {
            CompletableFuture<Outcome> current = inFlight;
            if (current != null && result.isCancelled()) {
                current.cancel(true);
            }
        }

        /** Runs a later step. Callbacks on the result continue the caller's work, so their calls have the depth of this one. */
        private void resume(Runnable step) {
            callbacks.execute(() -> Nesting.<@Nullable Void>continueAt(depth, () -> {
                step.run();
                return null;
            }));
        }

        /** Makes steps until there is something to wait for. */
        void advance() {
            try {
                boolean more = runStep();
                while (more) {
                    more = runStep();
                }
            } catch (RuntimeException | Error e) {
                execution.abandon();
                result.completeExceptionally(e); // Whatever happened, nobody waits for ever.
            }
        }

        /** Whether the next step may follow at once. */
        private boolean runStep() {
            if (result.isDone()) {
                execution.abandon();
                return false;
            }
            Step step = execution.next();
            if (step instanceof Step.SendAttempt tried) {
                return awaitOutcome(tried.node(), tried.attempt(), start(tried, arguments));
            } else if (step instanceof Step.QueryOutcome ask) {
                return awaitOutcome(
                        ask.node(), ask.attempt(), transport.queryOutcome(ask.node(), ask.attempt(), ask.callId()));
            } else if (step instanceof Step.Wait wait) {
                wakeUp(memory, wait).whenCompleteAsync((done, error) -> advance(), this::resume);
            } else if (step instanceof Step.Return finished) {
                record(memory, false, execution);
                result.complete(finished.value());
            } else if (step instanceof Step.Throw failed) {
                record(memory, true, execution);
                result.completeExceptionally(failed.error());
            }
            return false;
        }

        /** Returns whether the outcome is known already, as after a refusal by this node. */
        private boolean awaitOutcome(Node node, Attempt attempt, CompletableFuture<Outcome> pending) {
            Outcome known = pending.isDone() && !pending.isCompletedExceptionally() ? pending.join() : null;
            if (known != null && !(known instanceof Outcome.Undecoded)) {
                execution.onOutcome(node, normalize(node, attempt, known));
                return true;
            }
            boolean first = inFlight == null;
            inFlight = pending;
            if (first) {
                result.whenComplete((value, error) -> cancelIfCancelled());
            } else {
                cancelIfCancelled(); // Whoever comes second sees the other.
            }
            Outcome timedOut = timeoutOutcome(attempt);
            pending.copy()
                    .completeOnTimeout(timedOut, attempt.deadlineNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .whenCompleteAsync(
                            (outcome, error) -> onOutcome(node, attempt, pending, outcome, error), this::resume);
            return false;
        }

        private void onOutcome(
                Node node,
                Attempt attempt,
                CompletableFuture<Outcome> pending,
                @Nullable Outcome outcome,
                @Nullable Throwable error) {
            pending.cancel(true);
            if (outcome == null) {
                execution.abandon();
                result.completeExceptionally(error == null || error.getCause() == null ? error : error.getCause());
                return;
            }
            try {
                execution.onOutcome(node, normalize(node, attempt, outcome));
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
            }
            advance();
        }
    }

    private Execution newExecution(TaskDefinition task, TaskCallState memory, @Nullable Object[] arguments, int depth) {
        budget.recordCall();
        Duration callerRemaining =
                TaskContext.find().map(TaskContext::remaining).orElse(null);
        boolean onlyHere = task.offRole() != OffRole.FORWARD;
        return new Execution(
                task,
                ScheduledTimes.append(taskIds.next(), FiringProcessor.consumeFiring(task)),
                memory.retry(),
                executor.callerContext().capture(task.name()),
                onlyHere,
                task.balance().key(arguments),
                memory.decisions(),
                callerRemaining,
                depth,
                environment);
    }

    private CompletableFuture<Outcome> start(Step.SendAttempt tried, ValueCopier.ArgumentSnapshot arguments) {
        Attempt attempt = tried.attempt();
        return isSelf(tried.node())
                ? executor.submitLocal(
                        attempt, arguments, (read, call) -> copier.detectChanges(attempt.task(), read, call))
                : loads.track(tried.node(), transport.send(tried.node(), attempt, arguments.serialized()));
    }

    private boolean isSelf(Node node) {
        return node.isSameProcessAs(cluster.view().self());
    }

    private static void record(TaskCallState memory, boolean failed, Execution execution) {
        memory.statistics()
                .recordCall(execution.lastStepNanos(), execution.tookNanos(), failed, execution.startedAttempts());
    }

    /** What was counted of a task's calls on this node. */
    public TaskStatistics.Snapshot statistics(TaskDefinition task) {
        return stateOf(task).statistics().snapshot(environment.nanoTime().getAsLong());
    }

    private TaskCallState stateOf(TaskDefinition task) {
        TaskCallState known = statesByTask.get(task.name());
        return known != null
                ? known
                : statesByTask.computeIfAbsent(
                        task.name(),
                        name -> new TaskCallState(
                                new RetryPolicy(task.retry()), new TaskStatistics(), new DecisionLog()));
    }

    /**
     * Why calls of the task go where they go, as seen by this node now.
     *
     * @param key asks for the calls with this key; null for calls in general
     */
    public Explanation explain(TaskDefinition task, @Nullable String key) {
        return explainer.explain(cluster.view(), task, key, stateOf(task).decisions());
    }

    /** This node has left: calls that still look for a node end with an error instead of waiting in vain. */
    @Override
    public void close() {
        stopped.complete(null);
    }
}

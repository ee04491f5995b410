package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.hatask.HaException;
import org.hatask.HaTaskRejectedException;
import org.hatask.NoNodeAvailableException;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.ArgumentSource;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.attempt.TaskObserver.CallObserver;
import org.hatask.internal.balance.NodeLoads;
import org.hatask.internal.balance.Rendezvous;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.CallerTransactions;
import org.hatask.internal.execute.ContextFuture;
import org.hatask.internal.execute.Nesting;
import org.hatask.internal.execute.OpenCalls;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the calls of tasks that this node makes, except durable tasks. For each call, an {@link Execution}
 * decides on the next action, such as sending an attempt to a node or waiting, and this class performs the action. The
 * caller of a synchronous task blocks meanwhile. A call of a task that returns a future holds no thread, once the
 * {@link CallMemory} has admitted it. The task's method always runs on a thread of a {@link TaskExecutor}, on this node
 * or on another. Thread-safe.
 */
public final class Dispatcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Dispatcher.class);

    private final ClusterState cluster;
    private final TaskExecutor executor;
    private final LinkTransport transport;
    private final NodeLoads loads;
    private final Callbacks callbacks;
    private final ValueCopier copier;
    private final CallMemory memory;
    private final TaskObserver observer;
    private final CallEnvironment environment;
    private final Map<String, TaskCallState> statesByTask = new ConcurrentHashMap<>();

    /** The incarnation of this node starts the id of each call, so ids never repeat in a cluster. */
    private final String idPrefix;

    /** A counter would not do, because the id of a call with {@code then} is also the id of its batch. */
    private final TaskIds ids = new TaskIds();

    /** The futures that end the current waits of calls. */
    private final Set<CompletableFuture<?>> waits = ConcurrentHashMap.newKeySet();

    /** Those of the {@link #waits} that a change of the cluster ends. */
    private final Set<CompletableFuture<?>> waitsForChange = ConcurrentHashMap.newKeySet();

    private volatile boolean stopped;

    /**
     * Counts the unfinished calls. {@link #awaitCalls} replaces the counter, so that later calls are not waited for.
     */
    private volatile AtomicInteger unfinishedCalls = new AtomicInteger();

    private final AtomicInteger callsBeforeDrain = new AtomicInteger();

    /** For each {@code ALL} task, the ids of the members that the last warning has reported as lacking the task. */
    private final Map<String, List<String>> reportedWithoutTask = new ConcurrentHashMap<>();

    /** The state that all calls of one task share. */
    private record TaskCallState(RetryPolicy retry, TaskStatistics statistics) {}

    /** The values that a call has captured from its caller, and their memory. */
    private record Input(
            String taskId,
            ValueCopier.ArgumentSnapshot arguments,
            String context,
            Set<String> transactions,
            @Nullable TaskContext callingTask,
            int depth,
            CallMemory.Reservation memory)
            implements ArgumentSource {

        @Override
        public @Nullable Object[] get() {
            memory.onLocalStart();
            return arguments.get();
        }
    }

    /**
     * @param loads counts this node's attempts on other nodes
     * @param callbacks runs the later actions of asynchronous calls, and the callbacks on their futures
     * @param observer is notified of every call
     * @param copier copies the arguments and results of local attempts
     * @param maxHeap the largest size of the heap in bytes, of which the waiting calls may hold an eighth
     */
    public Dispatcher(
            ClusterState cluster,
            TaskExecutor executor,
            LinkTransport transport,
            Routing routing,
            WaitRules waitRules,
            NodeLoads loads,
            Callbacks callbacks,
            TaskObserver observer,
            ValueCopier copier,
            long maxHeap) {
        this.cluster = cluster;
        this.executor = executor;
        this.transport = transport;
        this.loads = loads;
        this.callbacks = callbacks;
        this.copier = copier;
        this.memory = new CallMemory(maxHeap / 8, cluster::isStartupThread);
        this.observer = observer;
        this.idPrefix = cluster.view().self().incarnation() + "-";
        CallQueues queues = new CallQueues(routing.verdict().breakers(), System::nanoTime);
        cluster.addListener((before, after) -> queues.forgetDepartedNodes(after));
        this.environment = new CallEnvironment(
                cluster::view,
                routing,
                waitRules,
                () -> stopped,
                transport::isLeaving,
                transport::hasCrashed,
                System::nanoTime,
                new KeyQueues(executor.queueCapacity()),
                new WaitLimit(),
                queues,
                new LogThrottle<>(Duration.ofMinutes(1)));
        endWaitsOnNextChange();
    }

    /** One callback serves all calls. With a callback for each call, the end of each wait would scan the callbacks of all others. */
    private void endWaitsOnNextChange() {
        cluster.view().changed().thenRun(() -> {
            endWaitsOnNextChange();
            List.copyOf(waitsForChange).forEach(wait -> wait.complete(null));
        });
    }

    /**
     * Executes the task on a suitable node, and returns the result.
     *
     * @param transactions see {@link Attempt#callerTransactions}
     * @throws Throwable the exception of the task's method, or an {@link org.hatask.HaException}
     */
    public @Nullable Object call(TaskDefinition task, @Nullable Object[] arguments, Set<String> transactions)
            throws Throwable {
        Runnable finished = register(task);
        Input input = null;
        try {
            input = capture(task, arguments, transactions);
            TaskCallState state = stateOf(task);
            if (task.placement().role() == Role.ALL) {
                callAll(task, state, arguments, input);
                return null;
            }
            Execution execution = newExecution(task, state, arguments, input);
            try {
                return call(execution, task, state, input);
            } finally {
                // Has no effect if the call has finished regularly.
                execution.abandon();
            }
        } finally {
            if (input != null) {
                input.memory().close();
            }
            finished.run();
        }
    }

    /** Waits for memory if necessary, and copies the caller's values. The caller must close the reservation. */
    private Input capture(TaskDefinition task, @Nullable Object[] arguments, Set<String> transactions) {
        int depth = checkedDepth(task);
        String taskId = idPrefix + ids.next();
        CallMemory.Reservation reservation = memory.reserve(task, taskId, depth);
        try {
            ValueCopier.ArgumentSnapshot snapshot = copier.snapshot(task, arguments);
            String context = executor.callerContext().capture(task.name());
            reservation.resize(snapshot.size() + context.length());
            TaskContext callingTask =
                    transactions.isEmpty() ? null : TaskContext.find().orElse(null);
            return new Input(taskId, snapshot, context, transactions, callingTask, depth, reservation);
        } catch (Throwable e) {
            reservation.close();
            throw e;
        }
    }

    /** Runs one pinned execution for each member in parallel. Observers and statistics count the whole as one call. */
    private void callAll(TaskDefinition task, TaskCallState state, @Nullable Object[] arguments, Input input) {
        String taskId = input.taskId();
        long startNanos = System.nanoTime();
        CallObserver observed = observer.callStarted(task, taskId);
        AllNodesCall call = new AllNodesCall();
        Throwable error = null;
        try {
            for (Node member : awaitMembers(task, taskId)) {
                Call pinned = newCall(task, state, arguments, input);
                Target target = new PinnedTarget(pinned, member, environment);
                Execution execution = new Execution(pinned, target, observed.forMember(), environment);
                AsyncCall part = new AsyncCall(task, state, input, execution);
                call.add(member, execution, part.result);
                part.advance();
            }
            call.await(task, taskId);
        } catch (RuntimeException | Error e) {
            error = e;
            throw e;
        } finally {
            long now = System.nanoTime();
            observed.finished(call.result(error), error, now - startNanos);
            state.statistics().recordCall(now, now - startNanos, error != null, call.attempts());
        }
    }

    /**
     * Returns the nodes that a call of an {@code ALL} task addresses. A node that is just starting first waits for the
     * list of members, because the call would otherwise reach only this node. A client waits for a first worker.
     */
    private List<Node> awaitMembers(TaskDefinition task, String taskId) {
        long until = System.nanoTime() + environment.waits().electionWait().toNanos();
        ClusterView view = cluster.view();
        while ((task.isImported() ? RoleRouter.recipients(view, task) : view.members()).isEmpty()
                && view.self().state() != NodeState.DRAINING
                && until - System.nanoTime() > 0
                && !stopped) {
            await(task, new Action.Wait(view.changed(), Duration.ofNanos(until - System.nanoTime()), null));
            view = cluster.view();
        }
        List<Node> members = RoleRouter.recipients(view, task);
        if (members.isEmpty()) {
            throw new NoNodeAvailableException(
                    "Task " + task + " (" + taskId + ") was not executed: "
                            + RoleRouter.describeNoCandidate(view, task, Partition.CLUSTER),
                    task.name(),
                    taskId);
        }
        List<String> withoutTask = view.members().stream()
                .filter(node -> !node.mayHaveTask(task.name()) && !node.isClient())
                .map(Node::id)
                .toList();
        List<String> reported = reportedWithoutTask.put(task.name(), withoutTask);
        if (!withoutTask.isEmpty() && (reported == null || !reported.containsAll(withoutTask))) {
            log.warn(
                    "Task {} has the role ALL, but the members {} have no such task and are not called. This is expected"
                            + " while a deployment adds or removes the task. Otherwise, deploy the same version on all nodes",
                    task,
                    withoutTask);
        }
        return members;
    }

    /** Registers a call, and returns the action to run when it has finished. */
    private Runnable register(TaskDefinition task) {
        AtomicInteger counter = unfinishedCalls;
        counter.incrementAndGet();
        if (task.placement().role() == Role.ALL || cluster.view().self().state() == NodeState.DRAINED) {
            return counter::decrementAndGet;
        }
        callsBeforeDrain.incrementAndGet();
        return () -> {
            counter.decrementAndGet();
            callsBeforeDrain.decrementAndGet();
        };
    }

    /** Returns the number of unfinished calls that this node has made while it was not drained, except those of {@code ALL} tasks. */
    public int callsBeforeDrain() {
        return callsBeforeDrain.get();
    }

    /** Blocks until the calls that this node has made so far have finished, or until {@code atMost} has passed. */
    public void awaitCalls(Duration atMost) {
        AtomicInteger counter = unfinishedCalls;
        unfinishedCalls = new AtomicInteger();
        long end = System.nanoTime() + atMost.toNanos();
        while (counter.get() > 0 && end - System.nanoTime() > 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    private static int checkedDepth(TaskDefinition task) {
        int depth = Nesting.depthOfNextCall();
        if (depth > Nesting.MAX_DEPTH) {
            throw new HaTaskRejectedException(
                    "Task " + task + " was not executed: task calls are nested more than " + Nesting.MAX_DEPTH
                            + " levels deep. End the recursion earlier, or use a loop or a durable task.",
                    task.name(),
                    null);
        }
        return depth;
    }

    private @Nullable Object call(Execution execution, TaskDefinition task, TaskCallState state, Input input)
            throws Throwable {
        while (true) {
            switch (execution.next()) {
                case Action.NodeRequest request -> {
                    CompletableFuture<Outcome> pending = start(request, input, new CompletableFuture<>());
                    execution.onOutcome(request.node(), normalize(request, input, await(request.attempt(), pending)));
                }
                case Action.Wait wait -> {
                    input.memory().onWait();
                    await(task, wait);
                }
                case Action.Return(var value) -> {
                    record(state, false, execution);
                    return value;
                }
                case Action.Throw(var error) -> {
                    record(state, true, execution);
                    throw error;
                }
            }
        }
    }

    private static Outcome await(Attempt attempt, CompletableFuture<Outcome> pending) {
        try {
            return pending.get(attempt.deadlineNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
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

    /** Converts an outcome to the form that the caller sees, which is the same for local and remote attempts. */
    private Outcome normalize(Action.NodeRequest request, Input input, Outcome outcome) {
        Outcome normal = isSelf(request.node()) ? copyLocal(request.attempt(), outcome) : outcome.decode();
        CallerTransactions.onNestedOutcome(input.callingTask(), normal);
        return normal;
    }

    private Outcome copyLocal(Attempt attempt, Outcome outcome) {
        boolean timedOut = outcome instanceof Outcome.Unknown unknown
                && unknown.timedOut()
                && System.nanoTime() - attempt.deadlineNanos() >= 0;
        return timedOut ? timeoutOutcome(attempt) : copier.copyOutcome(attempt.task(), outcome);
    }

    private static Outcome.Unknown timeoutOutcome(Attempt attempt) {
        String limit = attempt.inheritsDeadline()
                ? "before " + attempt.deadlineText()
                : "within " + Durations.format(attempt.timeout());
        return new Outcome.Unknown("no response " + limit, true);
    }

    private void await(TaskDefinition task, Action.Wait wait) {
        if (cluster.isStartupThread()) {
            throw new HaTaskRejectedException(
                    "Task " + task
                            + " was not executed: the thread that starts the application called the task, for example from"
                            + " @PostConstruct. The node joins the cluster only at the end of startup, so the call would"
                            + " block startup. Call the task from an ApplicationRunner or from an @EventListener for"
                            + " ApplicationReadyEvent.",
                    task.name(),
                    null);
        }
        CompletableFuture<?> wakeUp = wakeUp(stateOf(task), wait);
        try {
            wakeUp.get();
        } catch (InterruptedException e) {
            wakeUp.complete(null); // Otherwise the call would count as waiting until its timeout.
            Thread.currentThread().interrupt();
            throw new CancellationException("The caller of task " + task + " was interrupted while waiting for a node");
        } catch (ExecutionException e) {
            throw new IllegalStateException("Waiting for a node failed unexpectedly", e);
        }
    }

    /**
     * Returns a future that completes when the wait is over: on the action's wake signal, when this node stops, or when
     * the time is up.
     */
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    private CompletableFuture<?> wakeUp(TaskCallState state, Action.Wait wait) {
        CompletableFuture<Void> wakeUp = Timeouts.completeAfter(
                new CompletableFuture<>(), null, wait.atMost().toNanos());
        waits.add(wakeUp);
        if (wait.wake() == cluster.view().changed()) {
            waitsForChange.add(wakeUp);
        }
        // Not an else, because the view may have changed just before the wait was added.
        if (wait.wake() != cluster.view().changed()) {
            wait.wake().whenComplete((done, error) -> wakeUp.complete(null));
        }
        wakeUp.thenRun(() -> {
            waits.remove(wakeUp);
            waitsForChange.remove(wakeUp);
        });
        if (stopped) {
            wakeUp.complete(null);
        }
        if (wait.obstacle() != null) {
            state.statistics().recordBlocked(wait.obstacle(), wakeUp);
        }
        return wakeUp;
    }

    /**
     * Starts a call of a method that returns a future, and blocks only to wait for {@link CallMemory}. Cancelling the future stops the
     * attempt. Completing the future only withdraws an attempt that still waits for a slot. A running attempt keeps its slot, and its
     * timeout still counts against its node.
     */
    public CompletableFuture<@Nullable Object> callAsync(
            TaskDefinition task, @Nullable Object[] arguments, Set<String> transactions) {
        Runnable finished = register(task);
        Input input = null;
        AsyncCall call;
        try {
            input = capture(task, arguments, transactions);
            TaskCallState state = stateOf(task);
            call = new AsyncCall(task, state, input, newExecution(task, state, arguments, input));
        } catch (Throwable e) {
            if (input != null) {
                input.memory().close();
            }
            finished.run();
            if (!(e instanceof RuntimeException)) {
                throw e;
            }
            CompletableFuture<@Nullable Object> refused = new ContextFuture<>(callbacks.forFutureOf(task));
            refused.completeExceptionally(FutureFailures.wrap(e));
            return refused;
        }
        ContextFuture.whenDone(call.result, (value, error) -> finished.run());
        OpenCalls.cancelOnStop(call.result, () -> call.giveUp(Interest.STOPPED));
        call.advance();
        return call.result;
    }

    /** States what the caller of an {@link AsyncCall} still wants. */
    private enum Interest {
        WAITS,
        /** The future is being completed, for example by {@code orTimeout}. A running attempt continues. */
        COMPLETED,
        CANCELLED,
        /** The caller is a task that was stopped. The next action cancels the future, so that the callbacks get their context. */
        STOPPED
    }

    /** The future of an {@link AsyncCall}. Gives up before it completes, because a callback would run after those of the application, which may block. */
    private static final class Result extends ContextFuture<@Nullable Object> {

        /** Null after the completion, so that a list of futures does not keep the arguments of finished calls. */
        private volatile @Nullable AsyncCall call;

        Result(AsyncCall call, @Nullable Callbacks callbacks) {
            super(callbacks);
            this.call = call;
        }

        @Override
        public boolean complete(@Nullable Object value) {
            return end(Interest.COMPLETED, () -> super.complete(value));
        }

        @Override
        public boolean completeExceptionally(Throwable error) {
            return end(Interest.COMPLETED, () -> super.completeExceptionally(error));
        }

        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            return end(Interest.CANCELLED, () -> super.cancel(mayInterruptIfRunning));
        }

        private boolean end(Interest how, BooleanSupplier completion) {
            AsyncCall open = call;
            if (open == null) {
                return completion.getAsBoolean();
            }
            open.giveUp(how);
            boolean completed = open.input.memory().closeAndComplete(completion);
            call = null;
            return completed;
        }
    }

    /**
     * A call that holds no thread while waiting. The actions run in sequence, so only one thread uses this object at a
     * time.
     */
    private final class AsyncCall {

        private final TaskCallState state;
        private final Input input;
        private final Execution execution;

        /** Runs the later actions, the last of which runs the callbacks on the result. */
        private final Executor continuation;

        private final CompletableFuture<@Nullable Object> result;

        /** The pending attempt or query, which is cancelled together with the call. */
        private volatile @Nullable CompletableFuture<Outcome> pendingOutcome;

        /** Ends the latest wait, or withdraws the latest attempt, when it is completed. */
        private volatile @Nullable CompletableFuture<?> withdrawal;

        private volatile Interest interest = Interest.WAITS;

        AsyncCall(TaskDefinition task, TaskCallState state, Input input, Execution execution) {
            this.state = state;
            this.input = input;
            this.execution = execution;
            this.continuation = callbacks.forCurrentCaller(input.context());
            this.result = new Result(this, callbacks.forFutureOf(task));
        }

        void giveUp(Interest how) {
            if (!result.isDone()) {
                interest = how;
                withdrawIfUnwanted();
            }
        }

        private boolean isUnwanted() {
            return interest != Interest.WAITS;
        }

        /** Must also follow each change of the pending futures, because the caller may have given up before that change. */
        private void withdrawIfUnwanted() {
            CompletableFuture<Outcome> outcome = pendingOutcome;
            if (outcome != null && (interest == Interest.CANCELLED || interest == Interest.STOPPED)) {
                outcome.cancel(true);
            }
            CompletableFuture<?> latest = withdrawal;
            if (latest != null && isUnwanted()) {
                latest.complete(null);
            }
        }

        /** Runs actions until the call has finished or must wait. */
        void advance() {
            try {
                while (runAction()) {
                    // The outcome was available at once.
                }
            } catch (RuntimeException | Error e) {
                execution.abandon();
                result.completeExceptionally(FutureFailures.wrap(e)); // The caller must never wait forever.
            }
        }

        /** Runs one action, and returns whether the next action can follow immediately. */
        private boolean runAction() {
            if (isUnwanted()) {
                execution.abandon();
                if (interest == Interest.STOPPED) {
                    result.cancel(true);
                }
                return false;
            }
            switch (execution.next()) {
                case Action.NodeRequest request -> {
                    CompletableFuture<Void> recall = new CompletableFuture<>();
                    withdrawal = recall;
                    return awaitOutcome(request, start(request, input, recall));
                }
                case Action.Wait wait -> {
                    input.memory().onWait();
                    CompletableFuture<?> wakeUp = wakeUp(state, wait);
                    withdrawal = wakeUp;
                    withdrawIfUnwanted();
                    wakeUp.whenCompleteAsync((_, _) -> advance(), continuation);
                }
                case Action.Return(var value) -> {
                    record(state, false, execution);
                    result.complete(value);
                }
                case Action.Throw(var error) -> {
                    record(state, true, execution);
                    result.completeExceptionally(FutureFailures.wrap(error));
                }
            }
            return false;
        }

        /**
         * Arranges for the outcome to be processed. Returns true if the outcome is already available, as after a local
         * refusal.
         */
        private boolean awaitOutcome(Action.NodeRequest request, CompletableFuture<Outcome> pending) {
            Outcome known = pending.state() == Future.State.SUCCESS ? pending.resultNow() : null;
            if (known != null && !(known instanceof Outcome.Undecoded)) {
                execution.onOutcome(request.node(), normalize(request, input, known));
                return true;
            }
            pendingOutcome = pending;
            withdrawIfUnwanted();
            Attempt attempt = request.attempt();
            Timeouts.completeAfter(pending.copy(), timeoutOutcome(attempt), attempt.deadlineNanos() - System.nanoTime())
                    .whenCompleteAsync((outcome, error) -> onOutcome(request, pending, outcome, error), continuation);
            return false;
        }

        private void onOutcome(
                Action.NodeRequest request,
                CompletableFuture<Outcome> pending,
                @Nullable Outcome outcome,
                @Nullable Throwable error) {
            pending.cancel(true);
            try {
                if (outcome != null) {
                    execution.onOutcome(request.node(), normalize(request, input, outcome));
                } else if (!isUnwanted()) {
                    execution.abandon();
                    result.completeExceptionally(FutureFailures.wrap(Objects.requireNonNull(error)));
                }
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(FutureFailures.wrap(e));
            }
            advance();
        }
    }

    private Execution newExecution(
            TaskDefinition task, TaskCallState state, @Nullable Object[] arguments, Input input) {
        Call call = newCall(task, state, arguments, input);
        return new Execution(
                call, new BalancedTarget(call, environment), observer.callStarted(task, call.id()), environment);
    }

    private Call newCall(TaskDefinition task, TaskCallState state, @Nullable Object[] arguments, Input input) {
        environment.routing().budget().recordCall();
        Duration waited = input.memory().waited();
        Duration callerRemaining = TaskContext.find()
                .map(caller -> caller.remaining().plus(waited))
                .orElse(null);
        String orderKey = task.placement().role() == Role.MASTER ? task.flow().key(arguments) : null;
        boolean localOnly = task.placement().offRole() != OffRole.FORWARD;
        return new Call(
                task,
                input.taskId(),
                state.retry(),
                input.context(),
                localOnly,
                task.placement().balance().key(arguments),
                Nesting.keysOfNextCall(orderKey == null ? "" : Long.toHexString(Rendezvous.hash(orderKey))),
                input.transactions(),
                input.depth(),
                Thread.currentThread().threadId(),
                callerRemaining,
                waited);
    }

    /** @param recall asks for the attempt back when it completes. The node then refuses the attempt if that still waits for a slot */
    private CompletableFuture<Outcome> start(Action.NodeRequest request, Input input, CompletableFuture<Void> recall) {
        input.memory().onWait();
        return switch (request) {
            case Action.SendAttempt(var node, var attempt) -> send(node, attempt, input, recall);
            case Action.QueryOutcome(var node, var attempt, long callId) ->
                transport.queryOutcome(node, attempt, callId);
        };
    }

    private CompletableFuture<Outcome> send(Node node, Attempt attempt, Input input, CompletableFuture<Void> recall) {
        if (!isSelf(node)) {
            byte[] arguments = input.arguments().serialized();
            return loads.track(node, transport.send(node, attempt, arguments, recall));
        }
        CompletableFuture<Outcome> outcome = executor.submitLocal(attempt, input);
        recall.thenRun(() -> executor.attempts().handBack(attempt.taskId(), attempt.number()));
        return outcome;
    }

    private boolean isSelf(Node node) {
        return node.isSameProcessAs(cluster.view().self());
    }

    private static void record(TaskCallState state, boolean failed, Execution execution) {
        if (!execution.isPinned()) {
            state.statistics()
                    .recordCall(
                            execution.lastActionNanos(), execution.tookNanos(), failed, execution.startedAttempts());
        }
    }

    /** Returns the totals of the calls from this node, by task name. */
    public Map<String, TaskStatistics.Totals> totals() {
        Map<String, TaskStatistics.Totals> totals = new HashMap<>();
        statesByTask.forEach(
                (task, state) -> totals.put(task, state.statistics().totals()));
        return totals;
    }

    /** Returns how many of this node's calls of the task wait for a node or for a free slot. */
    public int waitingCalls(TaskDefinition task) {
        return stateOf(task).statistics().waitingCalls();
    }

    /** Returns the statistics of the task's calls from this node. */
    public TaskStatistics.Snapshot statistics(TaskDefinition task) {
        return stateOf(task).statistics().snapshot(environment.nanoTime().getAsLong());
    }

    private TaskCallState stateOf(TaskDefinition task) {
        return statesByTask.computeIfAbsent(
                task.name(), name -> new TaskCallState(RetryPolicy.forCalls(task.retry()), new TaskStatistics()));
    }

    /** Fails the calls that are still waiting for memory or for a node, because this node has left the cluster. */
    @Override
    public void close() {
        stopped = true;
        memory.close();
        waits.forEach(wait -> wait.complete(null));
    }
}

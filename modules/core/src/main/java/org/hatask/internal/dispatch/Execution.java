package org.hatask.internal.dispatch;

import java.net.ConnectException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskRejectedException;
import org.hatask.TaskResultException;
import org.hatask.TaskTimeoutException;
import org.hatask.internal.balance.MissingLinks;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.CallKeys;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.execute.TaskObserver.CallResult;
import org.hatask.internal.execute.Trace;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one call of a task, on the calling node: chooses a node for each attempt, and decides whether to
 * wait, retry or finish. This class only decides; {@link Dispatcher} performs the steps. The dispatcher gets each step
 * from {@link #next()}, and passes the outcome of a {@link Step.SendAttempt} or {@link Step.QueryOutcome} to {@link
 * #onOutcome}. If the caller stops waiting, the dispatcher calls {@link #abandon}.
 *
 * <p>A <em>direct call</em> is a call that is not stored as a durable task. A <em>nested</em> call is one that a task makes. A <em>rerun</em> is a repeated
 * attempt that does not count towards {@code maxAttempts}. All retry rules of direct calls are in this class:
 *
 * <ul>
 *   <li>Not sent or refused: the method did not run, so the same attempt goes to another node until its deadline.
 *       With {@code retry}, a call that has lost its time in one node's queue gets a new deadline for the other nodes, once.
 *   <li>Unknown because the connection broke: if the node is still a member, the node is queried for the outcome.
 *   <li>Failed or unknown: another attempt follows only if the task's {@code retry} allows one. Nodes that have not
 *       been tried come first. A retry away from a lost or excluded node is free, and a success on another node refunds the retry.
 *   <li>Interrupted by a shutdown or a demotion: like unknown, but the attempt does not count towards {@code
 *       maxAttempts}.
 *   <li>Interrupted or lost with {@code onNodeLoss = FAIL}: the call fails.
 *   <li>Succeeded or cancelled: the call is finished.
 * </ul>
 *
 * <p>A call of an {@code ALL} task has one execution for each member. Such an execution is <em>pinned</em>: it never
 * uses another node, ignores the load balancer and the circuit breakers, and ends without an error if its member shuts
 * down gracefully.
 *
 * <p>A call of an ordered task first waits until this node's earlier calls of its key have finished; see {@link KeyQueues}.
 *
 * <p>Not thread-safe. Only one thread at a time uses an instance.
 */
final class Execution {

    private static final Duration FIRST_ROUND_PAUSE = Duration.ofMillis(5);
    private static final Duration LONGEST_ROUND_PAUSE = Duration.ofMillis(250);

    /** How long to try to reconnect to a node to query an outcome, if the attempt cannot be retried elsewhere. */
    static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration QUERY_PAUSE = Duration.ofMillis(200);

    /**
     * How long a nested call waits for busy nodes. A node refuses such a call as busy only if the connection from the
     * caller has reached its limits. The tasks that enclose the call may have used up those limits, so a longer wait
     * could deadlock.
     */
    static final Duration NESTED_MAX_WAIT = Duration.ofSeconds(3);

    /**
     * The maximum number of reruns of one call. Later interruptions count towards {@code maxAttempts}, so that a call
     * ends even if the master keeps changing.
     */
    static final int MAX_RERUNS = 10;

    /** How long a node may take to restart after a graceful stop, as a multiple of {@code ha.election.wait}. */
    static final int RESTART_WAITS = 4;

    /** How long a pinned execution tries to reach its member. No election can help, so the wait is short. */
    private static final Duration PINNED_MAX_WAIT = Duration.ofSeconds(3);

    private final TaskDefinition task;
    private final int depth;
    private final String taskId;
    private final RetryPolicy retry;
    private final String callerContext;
    private final boolean localOnly;
    private final @Nullable String key;
    private final CallKeys keys;
    private final DecisionLog decisions;
    private final Environment environment;
    private final TaskObserver.CallObserver callObserver;
    private final long startedNanos;
    private final long callDeadline;

    /** Nodes, by incarnation (the id of one run of a node), on which the method was or may have been started. */
    private final Set<String> attemptedNodes = new HashSet<>();
    /** Nodes that have refused this call permanently. */
    private final Set<String> incapableNodes = new HashSet<>();
    /**
     * Nodes that did not accept the current attempt in the current round. A round offers the attempt to each node once.
     */
    private final Set<String> skippedNodes = new HashSet<>();
    /** For each node that refused as busy, the time from which the node may be tried again. */
    private final Map<String, Long> busyUntil = new HashMap<>();

    private int attempts;

    /** How many of the attempts do not count towards {@code maxAttempts}. */
    private int reruns;

    /** Whether the current attempt is a retry that the budget has paid for. */
    private boolean isPaidRetry;

    /** Whether the call has had a new deadline after it lost its time in a queue. */
    private boolean hasRenewedDeadline;

    private int rounds;
    private @Nullable ClusterView lastRoundView;

    private long attemptDeadline;
    private long searchingSince;

    /** Whether every obstacle to the current attempt so far was a node that refused as busy. */
    private boolean allNodesOnlyBusy;

    /** Why the current attempt was last not accepted, as a clause for messages; null if there was no obstacle yet. */
    private @Nullable String lastObstacle;

    private @Nullable Throwable lastError;
    private CallResult lastResult = CallResult.NOT_EXECUTED;
    private long pauseUntil;
    private @Nullable CurrentAttempt currentAttempt;
    private @Nullable OutcomeQuery query;

    /** The step that returns the result or throws the error; null while the call is unfinished. */
    private @Nullable Step finalStep;

    private boolean abandoned;

    /** The position of an ordered call among this node's calls of its key; null before the first step. */
    private KeyQueues.@Nullable Entry keyEntry;

    private boolean awaitsKey;

    private @Nullable Node pinnedMember;

    /** Whether the pinned member has announced its shutdown. The announcement disappears when the member leaves. */
    private boolean pinnedMemberStops;

    /** The time at which the current step started. The clock is read once per step. */
    private long now;

    /** The attempt in progress, with the objects that must be notified of its outcome. */
    private record CurrentAttempt(
            Attempt attempt,
            NodeHealthGate.AttemptPermit permit,
            DecisionLog.LoggedDecision decision,
            TaskObserver.AttemptObserver observed,
            long sinceNanos) {}

    /**
     * An attempt whose connection broke, so that its outcome must be queried from the node.
     *
     * @param unknown the outcome to use if the query fails
     * @param until the time after which no further reconnect is tried
     */
    private record OutcomeQuery(Node node, Attempt attempt, Outcome.Unknown unknown, long until) {}

    /**
     * The services of the local node that all executions share.
     *
     * @param view supplies the current view of the cluster
     * @param chooser chooses among the candidates
     * @param verdict decides which nodes are healthy, and is notified of every attempt
     * @param masterWaitPolicy decides whether a call should wait for a master
     * @param stopped whether this node has left the cluster and can no longer send or execute calls
     * @param electionWait how long a call waits for a node that can accept the call
     * @param lastStop when a member was last seen stopping gracefully, on the monotonic clock; null if never
     * @param expectsLabelledNode whether a node with labels may join soon; see {@link LabelledNodeWatch}
     * @param isLeaving whether a node has announced its shutdown over a link
     * @param nanoTime the monotonic clock
     * @param budget limits the number of retries
     * @param keyQueues orders this node's calls of ordered tasks
     * @param keyWaitLimit limits the wait in {@code keyQueues}
     */
    record Environment(
            Supplier<ClusterView> view,
            NodeChooser chooser,
            Verdict verdict,
            MasterWaitPolicy masterWaitPolicy,
            BooleanSupplier stopped,
            Duration electionWait,
            Supplier<@Nullable Long> lastStop,
            Predicate<ClusterView> expectsLabelledNode,
            Predicate<Node> isLeaving,
            LongSupplier nanoTime,
            RetryBudget budget,
            KeyQueues keyQueues,
            WaitLimit keyWaitLimit) {

        NodeHealthGate healthGate() {
            return verdict.breakers();
        }
    }

    /**
     * @param callerContext the context that was captured from the caller's thread
     * @param localOnly whether only this node may execute the call
     * @param key the argument that selects the node or the partition, as text, or null if the task has no key
     * @param keys the keys that determine the order of the call
     * @param decisions records the chosen nodes
     * @param callerRemaining the remaining time of the calling task, or null if the caller is not a task
     * @param depth how many tasks enclose the call
     * @param callObserver starts the observation of this execution
     */
    Execution(
            TaskDefinition task,
            String taskId,
            RetryPolicy retry,
            String callerContext,
            boolean localOnly,
            @Nullable String key,
            CallKeys keys,
            DecisionLog decisions,
            @Nullable Duration callerRemaining,
            int depth,
            Supplier<TaskObserver.CallObserver> callObserver,
            Environment environment) {
        this.task = task;
        this.depth = depth;
        this.taskId = taskId;
        this.retry = retry;
        this.callerContext = callerContext;
        this.localOnly = localOnly;
        this.key = key;
        this.keys = keys;
        this.awaitsKey = task.flow().isOrdered();
        this.decisions = decisions;
        this.environment = environment;
        this.callObserver = callObserver.get();
        this.now = environment.nanoTime().getAsLong();
        this.startedNanos = now;
        // Half the range of nanoTime means no deadline in practice, and is still safe to subtract.
        this.callDeadline = now + (callerRemaining == null ? Long.MAX_VALUE / 2 : callerRemaining.toNanos());
        this.pauseUntil = now;
        resetForNextAttempt(now);
    }

    /** Pins this execution to a member. Must be called before the first step. */
    void pinTo(Node member) {
        pinnedMember = member;
        pinnedMemberStops = member.state() == NodeState.DRAINING;
    }

    boolean isPinned() {
        return pinnedMember != null;
    }

    /** Returns whether the method has returned normally. */
    boolean hasSucceeded() {
        return lastResult == CallResult.SUCCEEDED;
    }

    private void readClock() {
        now = environment.nanoTime().getAsLong();
    }

    /** Sets the deadline of the next attempt, and resets the search for a node. */
    private void resetForNextAttempt(long startNanos) {
        long timeout = startNanos + task.timeout().toNanos();
        attemptDeadline = timeout - callDeadline < 0 ? timeout : callDeadline;
        searchingSince = startNanos;
        allNodesOnlyBusy = true;
        rounds = 0;
        skippedNodes.clear();
        lastObstacle = null;
    }

    /** Returns the number of the current attempt, starting at 1. */
    private int attempt() {
        return attempts + 1;
    }

    /** Returns how many attempts were or may have been started. */
    int startedAttempts() {
        return attempts;
    }

    /** Returns the time at which the last step started. */
    long lastStepNanos() {
        return now;
    }

    /** Returns the time from the start of the call to the start of the last step. */
    long tookNanos() {
        return now - startedNanos;
    }

    Step next() {
        if (finalStep != null) {
            return finalStep;
        }
        readClock();
        if (query != null) {
            return nextQueryStep(query);
        }
        if (environment.stopped().getAsBoolean()) {
            return failUndispatched(new NoNodeAvailableException(
                    "Task " + task + " (" + taskId + ") was not executed: this node has stopped.",
                    task.name(),
                    taskId));
        }
        if (awaitsKey) {
            return awaitKey();
        }
        if (pauseUntil - now > 0) {
            return new Step.Wait(new CompletableFuture<>(), Duration.ofNanos(pauseUntil - now), null);
        }
        ClusterView view = environment.view().get();
        String unavailable = pinnedMember == null ? null : whyUnavailable(view, pinnedMember);
        if (unavailable != null) {
            return pinnedMemberStops
                    ? skipStoppingMember()
                    : failUndispatched(
                            noNodeError("Task " + task + " (" + taskId + ") was not executed: " + unavailable + "."));
        }
        List<Node> candidates = pinnedMember == null ? candidates(view) : List.of(pinnedMember);
        List<Node> capableNodes = without(RoleRouter.compatible(candidates, task), incapableNodes);
        if (!candidates.isEmpty() && capableNodes.isEmpty()) {
            return failUndispatched(noCapableNodeError(view, candidates));
        }
        List<Node> availableNodes = withoutForcedOpen(withoutBusy(without(suitable(capableNodes), skippedNodes)));
        if (!availableNodes.isEmpty()) {
            boolean inTime = attemptDeadline - now > 0;
            Step.SendAttempt next =
                    inTime ? selectNode(preferred(availableNodes), attemptFor(view), view.self()) : null;
            if (next != null) {
                if (ask(next.node(), capableNodes) == Verdict.Answer.TRIAL) {
                    environment.verdict().startTrial(next.node(), task);
                }
                return next;
            }
            if (lastObstacle == null) {
                // The nodes are not busy, so keep trying only for ha.election.wait, not for the whole task timeout.
                allNodesOnlyBusy = false;
                lastObstacle =
                        inTime ? "the load balancer selected no node" : "the timeout expired before any node was tried";
            }
        }
        return waitForNode(view, capableNodes);
    }

    /** Returns the next step of an ordered call that has not had its turn on this node yet. */
    private Step awaitKey() {
        if (keys.waitsForEnclosingCall(task)) {
            return reject(
                    "the task is ordered, and an enclosing call has the same key, so the two calls could deadlock."
                            + " Call the code directly instead of through a task");
        }
        boolean hasWaited = keyEntry != null;
        if (!hasWaited) {
            keyEntry = environment.keyQueues().enter(keys.queue(task), taskId);
        }
        if (keyEntry == null) {
            return reject("the task is ordered, and too many calls of this node wait for the same key."
                    + " Make fewer concurrent calls, or raise ha.executor.queue-capacity");
        }
        if (keyEntry.turn().isDone()) {
            if (hasWaited && environment.keyWaitLimit().isReached(task.name(), startedNanos, attemptDeadline, now)) {
                return reject("the task is ordered, and the earlier calls with the same key have left too little time."
                        + " Raise the timeout, or make fewer calls for one key");
            }
            awaitsKey = false;
            searchingSince = now;
            return next();
        }
        Duration left = KeyQueues.longestWait(Duration.ofNanos(attemptDeadline - startedNanos))
                .minusNanos(tookNanos());
        return left.isNegative() || left.isZero()
                ? reject(keyEntry.describeWait())
                : new Step.Wait(keyEntry.turn(), left, null);
    }

    private Step reject(String reason) {
        return failUndispatched(new TaskRejectedException(
                "Task " + task + " (" + taskId + ") was not executed: " + reason + ".", task.name(), taskId));
    }

    private void leaveKeyQueue() {
        if (keyEntry != null) {
            keyEntry.leave();
        }
    }

    /** Returns why the pinned member can never execute the call, as a clause, or null if the member still may. */
    private @Nullable String whyUnavailable(ClusterView view, Node member) {
        noteShutdown(view, member);
        if (view.membersAndSelf().noneMatch(member::isSameProcessAs)) {
            return "the node has left the cluster";
        }
        return incapableNodes.isEmpty()
                ? RoleRouter.exclusionReason(view, member, task, Partition.CLUSTER)
                : lastObstacle;
    }

    private void noteShutdown(ClusterView view, Node member) {
        pinnedMemberStops |= environment.isLeaving().test(member)
                || view.membersAndSelf()
                        .anyMatch(node -> node.isSameProcessAs(member) && node.state() == NodeState.DRAINING);
    }

    /** Returns whether the attempt of a pinned execution has no result only because its member shuts down gracefully. */
    private boolean isLostToShutdown(Outcome outcome) {
        if (outcome instanceof Outcome.Unknown unknown) {
            return unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED || (pinnedMemberStops && !unknown.timedOut());
        }
        return pinnedMemberStops
                && (outcome instanceof Outcome.NotSent
                        || (outcome instanceof Outcome.Refused refused && refused.refusal() == Refusal.DRAINING));
    }

    /** Ends a pinned execution without an error, because the local state of a stopping member ends with its process. */
    private Step skipStoppingMember() {
        Step lastStep = new Step.Return(null);
        end(lastStep, CallResult.NOT_EXECUTED, null);
        return lastStep;
    }

    /**
     * Returns the nodes that have the role of the task. Draining nodes are a last resort if no other node has the task.
     */
    private List<Node> candidates(ClusterView view) {
        List<Node> regularNodes = allowed(view, RoleRouter.candidates(view, task, partition(view)));
        if (task.role() == Role.MASTER
                || !RoleRouter.compatible(regularNodes, task).isEmpty()) {
            return regularNodes;
        }
        List<Node> drainingNodes = allowed(view, RoleRouter.lastResort(view, task, depth > 0));
        return drainingNodes.isEmpty() ? regularNodes : drainingNodes;
    }

    private List<Node> allowed(ClusterView view, List<Node> nodes) {
        Node self = view.self();
        return RoleRouter.filter(nodes, localOnly ? self::isSameProcessAs : self::canCall);
    }

    /** Returns the partition of the call. The result is not cached, because a group's partition count may change. */
    private Partition partition(ClusterView view) {
        return view.partition(task.group(), key);
    }

    private Attempt attemptFor(ClusterView view) {
        Partition partition = partition(view);
        long epoch = task.role() == Role.MASTER ? view.epoch(partition) : 0;
        return new Attempt(
                task,
                taskId,
                attempt(),
                partition,
                epoch,
                attemptDeadline,
                view.self().id(),
                callerContext,
                Trace.NONE,
                depth,
                keys);
    }

    /** Removes the excluded nodes. After an exception, also removes the tried nodes if a working one remains, even a slow or busy one. */
    private List<Node> suitable(List<Node> nodes) {
        List<Node> remaining = withoutExcluded(nodes);
        return lastResult == CallResult.FAILED && hasUntriedWorkingNode(remaining)
                ? without(remaining, attemptedNodes)
                : remaining;
    }

    /** Returns whether the call has not tried one of the nodes, and the task has not just failed there. */
    private boolean hasUntriedWorkingNode(List<Node> nodes) {
        Verdict verdict = environment.verdict();
        return alternatives(without(nodes, attemptedNodes))
                .anyMatch(node -> verdict.isReachable(node) && !verdict.hasFailedLast(node, task));
    }

    /** Removes the nodes that the verdict excludes. Only a first attempt may be a trial. */
    private List<Node> withoutExcluded(List<Node> nodes) {
        return RoleRouter.filter(nodes, node -> switch (ask(node, nodes)) {
            case RUN -> true;
            case TRIAL -> attempts == 0;
            case YIELD -> false;
        });
    }

    private Verdict.Answer ask(Node node, List<Node> nodes) {
        Verdict verdict = environment.verdict();
        return nodes.size() > 1 && verdict.isMarked(node, task)
                ? verdict.ask(node, task, alternatives(nodes))
                : Verdict.Answer.RUN;
    }

    /** Returns the nodes that may still accept the attempt. They include busy nodes, for which the call can wait. */
    private Stream<Node> alternatives(List<Node> nodes) {
        return environment.healthGate().withoutForcedOpen(nodes).stream()
                .filter(node ->
                        !skippedNodes.contains(node.incarnation()) || busyUntil.containsKey(node.incarnation()));
    }

    /** Prefers healthy nodes, and among them the nodes that have not been tried. */
    private List<Node> preferred(List<Node> availableNodes) {
        if (availableNodes.size() == 1) {
            return availableNodes;
        }
        List<Node> untriedNodes = without(availableNodes, attemptedNodes);
        List<Node> preferredNodes = untriedNodes.isEmpty() ? availableNodes : untriedNodes;
        List<Node> healthyNodes = environment.healthGate().admitNodes(preferredNodes);
        if (healthyNodes.isEmpty() && preferredNodes.size() < availableNodes.size()) {
            healthyNodes = environment.healthGate().admitNodes(availableNodes);
        }
        return healthyNodes.isEmpty() ? environment.healthGate().fallbackNodes(preferredNodes) : healthyNodes;
    }

    /**
     * Chooses a node whose circuit breaker permits the attempt. The last remaining node is used regardless of its
     * breaker. Returns null if the load balancer selects no node.
     */
    private Step.@Nullable SendAttempt selectNode(List<Node> preferredNodes, Attempt attempt, Node self) {
        for (List<Node> remainingNodes = preferredNodes; ; ) {
            Node node = pinnedMember != null
                    ? pinnedMember
                    : environment.chooser().choose(task, key, remainingNodes).orElse(null);
            if (node == null) {
                return null;
            }
            NodeHealthGate.AttemptPermit permit =
                    environment.healthGate().startAttempt(node, attempt, remainingNodes.size() == 1, now);
            if (permit != null) {
                TaskObserver.AttemptObserver attemptObserver =
                        callObserver.attemptStarted(node, attempt, node.isSameProcessAs(self));
                Attempt traced = attempt.withTrace(attemptObserver.trace());
                currentAttempt = new CurrentAttempt(
                        traced,
                        permit,
                        decisions.add(now, taskId, attempt.number(), node, preferredNodes.size()),
                        attemptObserver,
                        now);
                return new Step.SendAttempt(node, traced);
            }
            remainingNodes = without(remainingNodes, Set.of(node.incarnation()));
        }
    }

    /** Removes the nodes that were excluded manually, by forcing their circuit breakers open. */
    private List<Node> withoutForcedOpen(List<Node> nodes) {
        List<Node> allowed =
                pinnedMember != null ? nodes : environment.healthGate().withoutForcedOpen(nodes);
        if (allowed.isEmpty() && !nodes.isEmpty()) {
            lastObstacle = "the circuit breakers of all candidate nodes were forced open manually";
            allNodesOnlyBusy = false;
        }
        return allowed;
    }

    private List<Node> withoutBusy(List<Node> nodes) {
        return RoleRouter.filter(nodes, node -> remainingBusyNanos(node) == 0);
    }

    /** Returns the time until a busy node may be tried again, or 0. */
    private long remainingBusyNanos(Node node) {
        Long until = busyUntil.get(node.incarnation());
        if (until == null) {
            return 0;
        }
        // A refusal that misses the deadline would turn into a timeout, after which the method may have run.
        long left = attemptDeadline - now;
        boolean isLastMoment = left
                < Math.min(WaitLimit.RESPONSE_TIME.toNanos(), task.timeout().toNanos() / 4);
        return Math.max(0, isLastMoment ? left : until - now);
    }

    private static List<Node> without(List<Node> nodes, Set<String> incarnations) {
        return RoleRouter.filter(nodes, node -> !incarnations.contains(node.incarnation()));
    }

    /**
     * Handles a round in which no node accepted the attempt: waits for a cluster change or a short pause, or fails the
     * call.
     */
    @SuppressWarnings("ReferenceEquality") // Every change replaces the view.
    private Step waitForNode(ClusterView view, List<Node> capableNodes) {
        // On a stopping node, a nested call waits until the shutdown interrupts the calling task, which can then run
        // again elsewhere. An exception from this call would make the calling task fail instead.
        boolean untilInterrupted = depth > 0 && view.self().state() == NodeState.DRAINING && view.isJoined();
        Optional<String> reasonNotToWait = task.role() == Role.MASTER && !untilInterrupted
                ? environment.masterWaitPolicy().reasonNotToWait(view)
                : Optional.empty();
        if (reasonNotToWait.isPresent()) {
            return failUndispatched(new NoMasterException(
                    "Task " + task + " (" + taskId + ") was not executed. " + reasonNotToWait.get(),
                    task.name(),
                    taskId));
        }
        boolean noCandidate = capableNodes.isEmpty();
        if (noCandidate) {
            boolean elected = environment.masterWaitPolicy() == MasterWaitPolicy.ELECTED;
            Optional<String> missingLinks = untilInterrupted
                    ? Optional.empty()
                    : MissingLinks.reasonNotToWait(view, task, partition(view), elected);
            if (missingLinks.isPresent()) {
                return failUndispatched(
                        noNodeError("Task " + task + " (" + taskId + ") was not executed. " + missingLinks.get()));
            }
            if (!untilInterrupted
                    && !environment.expectsLabelledNode().test(view)
                    && !RoleRouter.missingLabels(view, task).isEmpty()) {
                return failUndispatched(noNodeError("Task " + task + " (" + taskId + ") was not executed. "
                        + RoleRouter.describeNoCandidate(view, task, partition(view))));
            }
            allNodesOnlyBusy = false;
        }
        // If the nodes are only busy, a top-level call waits until its deadline.
        // For any other obstacle, the call waits as long as for an election.
        long waitLimit = allNodesOnlyBusy ? searchingSince + NESTED_MAX_WAIT.toNanos() : endOfWaitForNode(view);
        boolean waitsUntilDeadline = allNodesOnlyBusy ? depth == 0 : untilInterrupted;
        long until = waitsUntilDeadline || attemptDeadline - waitLimit < 0 ? attemptDeadline : waitLimit;
        if (until - now <= 0) {
            return failUndispatched(notAcceptedError(view, noCandidate, Duration.ofNanos(now - searchingSince)));
        }
        skippedNodes.clear();
        if (view != lastRoundView) {
            // The cluster has changed, so a node such as a new master may be ready soon. Reset the backoff.
            rounds = 0;
        }
        Duration pause = Duration.ofNanos(until - now);
        if (!noCandidate) {
            long busyNanos = capableNodes.stream()
                    .mapToLong(this::remainingBusyNanos)
                    .min()
                    .orElse(0);
            pause = Durations.max(roundPause(), Duration.ofNanos(busyNanos));
        }
        rounds++;
        lastRoundView = view;
        String refusal = noCandidate ? null : lastObstacle;
        Step.Obstacle obstacle = new Step.Obstacle(
                searchingSince,
                () -> refusal != null ? refusal : RoleRouter.describeNoCandidate(view, task, partition(view)));
        return new Step.Wait(view.changed(), Durations.min(pause, Duration.ofNanos(until - now)), obstacle);
    }

    /**
     * Returns the time at which the call stops waiting for a node. The wait is longer after a member has stopped
     * gracefully, because the only worker of a two-node cluster may need more time to restart than an election takes.
     */
    private long endOfWaitForNode(ClusterView view) {
        long wait = environment.electionWait().toNanos();
        if (pinnedMember != null) {
            return searchingSince + Math.min(wait, PINNED_MAX_WAIT.toNanos());
        }
        Long lastStopNanos = environment.lastStop().get();
        if (lastStopNanos == null || task.role() == Role.MASTER || view.self().state() == NodeState.DRAINING) {
            return searchingSince + wait;
        }
        return searchingSince + Math.max(wait, lastStopNanos + RESTART_WAITS * wait - searchingSince);
    }

    private Duration roundPause() {
        return Durations.min(FIRST_ROUND_PAUSE.multipliedBy(1L << Math.min(rounds, 10)), LONGEST_ROUND_PAUSE);
    }

    /** Creates the error for candidates that can never execute the task, so that waiting would not help. */
    private HaException noCapableNodeError(ClusterView view, List<Node> candidates) {
        String incompatibilities = RoleRouter.describeIncompatibilities(view, candidates, task, partition(view));
        String why = Stream.of(incompatibilities, lastObstacle == null ? "" : lastObstacle)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
        return new TaskRejectedException(
                "No node" + (task.role() == Role.ANY ? "" : " with the role " + task.role())
                        + " can execute task " + task + " (" + taskId + "): " + why
                        + (incompatibilities.isEmpty()
                                ? ""
                                : ". Deploy the same version of the application on these nodes."),
                task.name(),
                taskId);
    }

    private HaException notAcceptedError(ClusterView view, boolean noCandidate, Duration waited) {

        String reason = noCandidate
                ? RoleRouter.describeNoCandidate(view, task, partition(view))
                : "no node accepted the call. Last reason: " + lastObstacle + ".";
        String why = "Task " + task + " (" + taskId + ") was not executed: " + reason + " Waited "
                + Durations.format(waited) + ".";
        if (allNodesOnlyBusy) {
            return new TaskRejectedException(
                    depth == 0
                            ? why
                            : why + " The caller is another task, so waiting longer could cause a deadlock."
                                    + " Make fewer concurrent calls, or raise the limit.",
                    task.name(),
                    taskId);
        }
        return noNodeError(why);
    }

    private HaException noNodeError(String why) {
        return task.role() == Role.MASTER
                ? new NoMasterException(why, task.name(), taskId)
                : new NoNodeAvailableException(why, task.name(), taskId);
    }

    private Step nextQueryStep(OutcomeQuery pendingQuery) {
        ClusterView view = environment.view().get();
        if (environment.stopped().getAsBoolean()) {
            return abandonQuery(pendingQuery, "this node has stopped");
        }
        if (view.members().stream().noneMatch(pendingQuery.node()::isSameProcessAs)) {
            return abandonQuery(pendingQuery, "the node has left the cluster");
        }
        if (attemptDeadline - now <= 0) {
            return abandonQuery(pendingQuery, "the attempt timed out");
        }
        return pauseUntil - now > 0
                ? new Step.Wait(view.changed(), Duration.ofNanos(pauseUntil - now), null)
                : new Step.QueryOutcome(
                        pendingQuery.node(),
                        pendingQuery.attempt(),
                        pendingQuery.unknown().callId());
    }

    /** Stops querying, and continues with the unknown outcome. */
    private Step abandonQuery(OutcomeQuery pendingQuery, String reason) {
        query = null;
        pauseUntil = now;
        decide(pendingQuery.node(), stillUnknown(pendingQuery, reason));
        return next();
    }

    private static Outcome.Unknown stillUnknown(OutcomeQuery pendingQuery, String reason) {
        return new Outcome.Unknown(
                pendingQuery.unknown().reason() + "; the outcome could not be queried afterwards: " + reason, false);
    }

    /**
     * Ends the call because the caller has stopped waiting. An attempt without an outcome does not affect its node's
     * health.
     */
    void abandon() {
        leaveKeyQueue();
        CurrentAttempt finishedAttempt = currentAttempt;
        if (finishedAttempt != null) {
            currentAttempt = null;
            readClock();
            finishedAttempt.permit().abandon();
            finishedAttempt.observed().finished(new Outcome.Cancelled(), now - finishedAttempt.sinceNanos());
        }
        if (finalStep == null && !abandoned && !isPinned()) {
            abandoned = true;
            readClock();
            callObserver.finished(CallResult.CANCELLED, null, tookNanos());
        }
    }

    private void end(Step lastStep, CallResult result, @Nullable Throwable error) {
        leaveKeyQueue();
        finalStep = lastStep;
        lastResult = result;
        if (!abandoned && !isPinned()) {
            callObserver.finished(result, error, tookNanos());
        }
    }

    /** Processes the outcome of the last {@link Step.SendAttempt} or {@link Step.QueryOutcome}. */
    void onOutcome(Node node, Outcome outcome) {
        readClock();
        if (pinnedMember != null) {
            noteShutdown(environment.view().get(), pinnedMember);
        }
        CurrentAttempt finishedAttempt = currentAttempt;
        // A call id means that only the connection broke, so the node may still have the outcome.
        if (outcome instanceof Outcome.Unknown unknown && unknown.callId() != 0 && finishedAttempt != null) {
            query = new OutcomeQuery(
                    node,
                    finishedAttempt.attempt(),
                    unknown,
                    now + queryTimeout(node, unknown).toNanos());
        } else if (query == null) {
            decide(node, outcome);
        } else {
            onQueryResult(query, outcome);
        }
    }

    /**
     * Returns how long to try to reconnect for a query. If a retry is allowed, the query is sent only once, because a
     * retry is faster than waiting for a reconnect.
     */
    private Duration queryTimeout(Node node, Outcome.Unknown unknown) {
        boolean mayRetry = isRerun(unknown)
                || (retry.allowsAnother(attempt() - reruns) && mayRepeat(unknown, unknownError(node, unknown)));
        return mayRetry ? Duration.ZERO : QUERY_TIMEOUT;
    }

    /** Returns whether the attempt may be repeated without counting towards {@code maxAttempts}. */
    private boolean isRerun(Outcome.Unknown unknown) {
        // allowsAnother(1) means that the task has retry configured.
        return unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED
                && retry.allowsAnother(1)
                && task.onNodeLoss() == NodeLoss.RERUN
                && reruns < MAX_RERUNS;
    }

    /** Returns whether the settings allow a retry after this unknown outcome, if attempts remain. */
    private boolean mayRepeat(Outcome.Unknown unknown, HaException error) {
        return (unknown.timedOut() || task.onNodeLoss() == NodeLoss.RERUN) && retry.covers(error);
    }

    private void onQueryResult(OutcomeQuery pendingQuery, Outcome outcome) {
        long retryAt = now + QUERY_PAUSE.toNanos();
        if (outcome instanceof Outcome.NotSent && pendingQuery.until() - retryAt >= 0) {
            pauseUntil = retryAt;
            return;
        }
        query = null;
        if (outcome instanceof Outcome.NotSent notSent) {
            decide(pendingQuery.node(), stillUnknown(pendingQuery, notSent.reason()));
        } else if (outcome instanceof Outcome.Unknown unknown && unknown.cause() == Outcome.Unknown.Cause.LOST) {
            decide(pendingQuery.node(), stillUnknown(pendingQuery, unknown.reason()));
        } else {
            decide(pendingQuery.node(), outcome);
        }
    }

    private void decide(Node node, Outcome outcome) {
        CurrentAttempt finishedAttempt = currentAttempt;
        if (finishedAttempt != null) {
            currentAttempt = null;
            finishedAttempt.permit().complete(outcome, now);
            environment.verdict().recordCall(node, task, outcome, now - finishedAttempt.sinceNanos());
            if (keyEntry != null && outcome.showsDuration()) {
                environment.keyWaitLimit().recordRun(task.name(), now - finishedAttempt.sinceNanos(), now);
            }
            finishedAttempt.decision().recordOutcome(outcome);
            finishedAttempt.observed().finished(outcome, now - finishedAttempt.sinceNanos());
        }
        if (pinnedMember != null && isLostToShutdown(outcome)) {
            attempts += outcome instanceof Outcome.Unknown ? 1 : 0;
            skipStoppingMember();
        } else if (outcome instanceof Outcome.Succeeded succeeded) {
            onSuccess(node, succeeded);
        } else if (outcome instanceof Outcome.Failed failed) {
            retryOrFail(node, failed.error(), CallResult.FAILED, retry.covers(failed), false);
        } else if (outcome instanceof Outcome.Unknown unknown) {
            HaException error = unknownError(node, unknown);
            reruns += isRerun(unknown) ? 1 : 0;
            retryOrFail(node, error, CallResult.UNKNOWN, mayRepeat(unknown, error), !unknown.timedOut());
        } else if (outcome instanceof Outcome.NotSent notSent) {
            skipNode(node, "node " + node.id() + ": " + notSent.reason(), false);
        } else if (outcome instanceof Outcome.Refused refused) {
            onRefusal(node, refused);
        } else {
            Throwable error = new CancellationException(
                    "Task " + task + " (" + taskId + ") was cancelled after it was dispatched to node " + node.id());
            end(new Step.Throw(error), CallResult.CANCELLED, error);
        }
    }

    /** Finishes the call. A method that has returned is never retried, even if its result cannot be delivered. */
    private void onSuccess(Node node, Outcome.Succeeded outcome) {
        attempts++;
        if (isPaidRetry && !attemptedNodes.contains(node.incarnation())) {
            environment.budget().refund();
        }
        if (outcome.resultError() == null) {
            end(new Step.Return(outcome.value()), CallResult.SUCCEEDED, null);
        } else {
            // The codec that reported the loss has neither the id of the call nor the node.
            HaException error = new TaskResultException(
                    String.valueOf(outcome.resultError().getMessage()),
                    task.name(),
                    taskId,
                    node.id(),
                    outcome.resultError().getCause());
            end(new Step.Throw(error), CallResult.FAILED, error);
        }
    }

    private void onRefusal(Node node, Outcome.Refused refused) {
        if (refused.refusal().isPermanent()) {
            incapableNodes.add(node.incarnation());
        }
        if (!refused.retryAfter().isZero()) {
            busyUntil.put(node.incarnation(), now + refused.retryAfter().toNanos());
        }
        // The queue of a hanging node must not fail a call that would have been retried after a timeout there.
        if (refused.retryAfter().toNanos() > attemptDeadline - now
                && !hasRenewedDeadline
                && retry.allowsAnother(attempt() - reruns)
                && possibleNodes(node).size() > 1) {
            hasRenewedDeadline = true;
            resetForNextAttempt(now);
        }
        skipNode(node, refused.message(), refused.refusal() == Refusal.BUSY);
    }

    /** Returns the nodes that could run the next attempt. */
    private List<Node> possibleNodes(Node last) {
        return isPinned()
                ? List.of(last)
                : RoleRouter.compatible(candidates(environment.view().get()), task);
    }

    private void skipNode(Node node, String obstacle, boolean busy) {
        skippedNodes.add(node.incarnation());
        if (!busy) {
            busyUntil.remove(node.incarnation());
        }
        lastObstacle = obstacle;
        allNodesOnlyBusy &= busy;
    }

    /**
     * @param isNodeLost whether the node was lost or has stopped. The retry then needs no pause and no budget, because it only
     *     moves the work to another node
     */
    private void retryOrFail(Node node, Throwable error, CallResult result, boolean isRetryable, boolean isNodeLost) {
        attempts++;
        lastResult = result;
        attemptedNodes.add(node.incarnation());
        Duration pause = isNodeLost ? Duration.ZERO : retry.pauseAfter(attempts - reruns);
        if (!isRetryable || !retry.allowsAnother(attempts - reruns) || callDeadline - now <= pause.toNanos()) {
            end(new Step.Throw(error), result, error);
            return;
        }
        List<Node> nodes = possibleNodes(node);
        isPaidRetry = !isNodeLost && ask(node, nodes) == Verdict.Answer.RUN;
        if (isPaidRetry && !environment.budget().tryAcquire(hasUntriedWorkingNode(withoutExcluded(nodes)))) {
            failForExhaustedBudget(error);
            return;
        }
        lastError = error;
        pauseUntil = now + pause.toNanos();
        resetForNextAttempt(pauseUntil);
    }

    private void failForExhaustedBudget(Throwable error) {
        suppress(
                error,
                new HaException("Task " + task + " (" + taskId + ") was not retried after attempt "
                        + attempts + ": the retry budget of this node (" + environment.budget()
                        + ") is exhausted. To allow more retries, raise ha.dispatch.retry-budget or"
                        + " ha.dispatch.retry-budget-minimum."));
        end(new Step.Throw(error), lastResult, error);
    }

    private HaException unknownError(Node node, Outcome.Unknown unknown) {
        String message = "Task " + task + " (" + taskId + ", attempt " + attempt() + ") "
                + (unknown.timedOut() ? "timed out" : "has an unknown outcome") + " on node " + node.id()
                + " and may have run: " + unknown.reason()
                + (!unknown.timedOut() && task.onNodeLoss() == NodeLoss.FAIL
                        ? ". The task is not retried, because it has onNodeLoss = FAIL."
                        : retry.allowsAnother(1) ? "." : ". The task is not retried, because retry is not configured.")
                + (unknown.timedOut() ? " If the task needs more time, raise its timeout in @HaTask." : "");
        HaException error = unknown.timedOut()
                ? new TaskTimeoutException(message, task.name(), taskId, node.id(), null)
                : new TaskOutcomeUnknownException(message, task.name(), taskId, node.id(), null);
        // Outcome.Failed looks for these suppressed exceptions, so that a durable task or scheduled run that fails with
        // this error counts as interrupted or lost, too.
        if (unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED) {
            error.addSuppressed(new InterruptedException(unknown.reason()));
        } else if (unknown.cause() == Outcome.Unknown.Cause.LOST) {
            error.addSuppressed(new ConnectException(unknown.reason()));
        }
        return error;
    }

    /**
     * Adds a suppressed exception at most once, because the application may throw the same exception object repeatedly.
     */
    private static void suppress(Throwable thrown, HaException suppressed) {
        if (Arrays.stream(thrown.getSuppressed()).noneMatch(HaException.class::isInstance)) {
            thrown.addSuppressed(suppressed);
        }
    }

    /**
     * Fails the call because no node accepts the attempt. The error of an earlier attempt, if there is one, is more
     * useful to the caller and is thrown instead.
     */
    private Step failUndispatched(HaException error) {
        Throwable thrown = error;
        if (lastError != null) {
            suppress(lastError, error);
            thrown = lastError;
        }
        Step lastStep = new Step.Throw(thrown);
        end(lastStep, lastResult, thrown);
        return lastStep;
    }
}

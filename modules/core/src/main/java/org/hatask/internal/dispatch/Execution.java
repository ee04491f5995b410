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
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.execute.TaskObserver.CallResult;
import org.hatask.internal.execute.Trace;
import org.hatask.internal.failure.NodeHealthGate;
import org.jspecify.annotations.Nullable;

/**
 * One logical call, as a state machine: it decides, somebody else does. {@link #next()} says what to do; after a
 * {@link Step.SendAttempt} or {@link Step.QueryOutcome} its outcome is given to {@link #onOutcome}, and whoever leaves before the end calls
 * {@link #abandon}. All rules of re-execution are here, none elsewhere:
 *
 * <ul>
 *   <li>not sent and refused: nothing ran, so the same attempt goes to another node while its time allows;
 *   <li>unknown as the connection broke, while its node is still a member: the node is asked, and the answer counts as the
 *       outcome;
 *   <li>failed and unknown: another attempt only where the task's {@code retry} allows, on a node not tried before while
 *       there is one;
 *   <li>interrupted by the engine: like unknown, but it uses up none of the task's {@code maxAttempts}. A scheduled run needs no
 *       {@code retry} for that, and its loss counts as an interruption;
 *   <li>interrupted or lost with {@code onNodeLoss = FAIL}: the end;
 *   <li>succeeded and cancelled: the end.
 * </ul>
 *
 * <p>Owned by one call; used by one thread at a time.
 */
final class Execution {

    private static final Duration FIRST_ROUND_PAUSE = Duration.ofMillis(5);
    private static final Duration LONGEST_ROUND_PAUSE = Duration.ofMillis(250);

    /** How long a way back to a node is looked for, where no other attempt could take the place of the one it knows of. */
    static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration QUERY_PAUSE = Duration.ofMillis(200);

    /**
     * How long a nested call waits for busy nodes. A node refuses such a call only at the limits of a link.
     * The parents of the call may have used up those limits, so a longer wait could deadlock.
     */
    static final Duration NESTED_MAX_WAIT = Duration.ofSeconds(3);

    /** How many interruptions of one call use up no attempt. Later ones do, so that a call ends while masters change in a loop. */
    static final int MAX_RERUNS = 10;

    /** How many times {@code ha.election.wait} a node gets to come back after an orderly stop. */
    private static final int RESTART_WAITS = 4;

    private final TaskDefinition task;
    private final int depth;
    private final String taskId;
    private final RetryPolicy retry;
    private final String callerContext;
    private final boolean localOnly;
    private final @Nullable String key;
    private final DecisionLog decisions;
    private final Environment environment;
    private final TaskObserver.CallObserver observed;
    private final long startedNanos;
    private final long callDeadline;

    /** Nodes, by incarnation, on which the method was or may have been started. */
    private Set<String> attempted = Set.of();
    /** Nodes that would refuse this call for ever. */
    private Set<String> unable = Set.of();
    /** Nodes that did not take the present attempt in the present round. */
    private Set<String> skipped = Set.of();
    /** Nodes that are busy and said when to ask them again, with that time. */
    private Map<String, Long> busyUntil = Map.of();

    private int attempts;

    /** How many of the attempts do not count towards {@code maxAttempts}. */
    private int reruns;

    private int rounds;
    /** The cluster as it was in the last round. */
    private @Nullable ClusterView lastRoundView;

    private long attemptDeadline;
    private long searchingSince;
    private boolean onlyBusy;
    private @Nullable String lastObstacle;
    private @Nullable Throwable lastError;
    private CallResult lastResult = CallResult.NOT_EXECUTED;
    private long pauseUntil;
    private @Nullable CurrentAttempt current;
    private @Nullable OutcomeQuery query;
    private @Nullable Step end;
    private boolean abandoned;

    /** When the present step was begun: one reading of the clock for all that belongs to it. */
    private long now;

    /** The attempt that is made, and who is told of its end. */
    private record CurrentAttempt(
            Attempt attempt,
            NodeHealthGate.AttemptPermit trial,
            DecisionLog.LoggedDecision decision,
            TaskObserver.AttemptObserver observed,
            long sinceNanos) {}

    /**
     * An attempt of which a node may still know what became.
     *
     * @param unknown what is known of it without asking
     * @param until when it is no longer worth looking for a connection
     */
    private record OutcomeQuery(Node node, Attempt attempt, Outcome.Unknown unknown, long until) {}

    /**
     * What executions need of the node they run on.
     *
     * @param view the cluster as it is now
     * @param chooser chooses among candidates
     * @param fitness which nodes are fit for work; told of every attempt
     * @param outlook whether a master is worth waiting for
     * @param stopped whether this node has left and can neither send nor execute any more
     * @param electionWait how long a call waits for somebody who can take it
     * @param lastStop when a member was last seen stopping in order, on the monotonic clock; null if never
     * @param nanoTime monotonic clock
     * @param budget pays for what is executed again
     * @param observer told of everything that is done
     */
    record Environment(
            Supplier<ClusterView> view,
            NodeChooser chooser,
            NodeHealthGate fitness,
            MasterWaitPolicy outlook,
            BooleanSupplier stopped,
            Duration electionWait,
            Supplier<@Nullable Long> lastStop,
            LongSupplier nanoTime,
            RetryBudget budget,
            TaskObserver observer) {}

    /**
     * @param callerContext what the task is to know of its caller
     * @param onlyHere whether no other node than this may execute it
     * @param key the call's key, where the task has one
     * @param decisions remembers which nodes were chosen
     * @param callerRemaining time that the caller itself has left, where it is a task; null otherwise
     * @param depth how many tasks enclose the call
     */
    Execution(
            TaskDefinition task,
            String taskId,
            RetryPolicy retry,
            String callerContext,
            boolean onlyHere,
            @Nullable String key,
            DecisionLog decisions,
            @Nullable Duration callerRemaining,
            int depth,
            Environment environment) {
        this.task = task;
        this.depth = depth;
        this.taskId = taskId;
        this.retry = retry;
        this.callerContext = callerContext;
        this.localOnly = onlyHere;
        this.key = key;
        this.decisions = decisions;
        this.environment = environment;
        this.observed = environment.observer().callStarted(task, taskId);
        this.now = environment.nanoTime().getAsLong();
        this.startedNanos = now;
        // Half the range of nanoTime is as good as never, and still safe to subtract.
        this.callDeadline = now + (callerRemaining == null ? Long.MAX_VALUE / 2 : callerRemaining.toNanos());
        this.pauseUntil = now;
        resetForNextAttempt(now);
    }

    private void readClock() {
        now = environment.nanoTime().getAsLong();
    }

    /** Begins the time of the next attempt. */
    private void resetForNextAttempt(long begin) {
        long timeout = begin + task.timeout().toNanos();
        attemptDeadline = timeout - callDeadline < 0 ? timeout : callDeadline;
        searchingSince = begin;
        onlyBusy = true;
        rounds = 0;
        skipped = Set.of();
        lastObstacle = null;
    }

    /** Number of the attempt that is made or looked for, from 1. */
    private int attempt() {
        return attempts + 1;
    }

    /** How many attempts were or may have been started. */
    int startedAttempts() {
        return attempts;
    }

    /** When its last step was begun. */
    long lastStepNanos() {
        return now;
    }

    /** How long the call had taken when its last step was begun. */
    long tookNanos() {
        return now - startedNanos;
    }

    Step next() {
        if (end != null) {
            return end;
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
        if (pauseUntil - now > 0) {
            return new Step.Wait(new CompletableFuture<>(), Duration.ofNanos(pauseUntil - now), null);
        }
        ClusterView view = environment.view().get();
        List<Node> candidates = candidates(view);
        List<Node> able = without(RoleRouter.compatible(candidates, task), unable);
        if (!candidates.isEmpty() && able.isEmpty()) {
            return failUndispatched(noCapableNodeError(view, candidates));
        }
        List<Node> open = withoutForcedOpen(withoutBusy(without(able, skipped)));
        if (!open.isEmpty()) {
            boolean inTime = attemptDeadline - now > 0;
            Step.SendAttempt next = inTime ? selectNode(preferred(open), attemptFor(view), view.self()) : null;
            if (next != null) {
                return next;
            }
            if (lastObstacle == null) {
                // Who wants nobody is not busy: it has the time of an election to think otherwise.
                onlyBusy = false;
                lastObstacle = inTime ? "the balancing strategy chose none" : "its time was over before one was asked";
            }
        }
        return waitForNode(view, able);
    }

    private List<Node> candidates(ClusterView view) {
        List<Node> regular = allowed(view, RoleRouter.candidates(view, task.role(), partition(view)));
        if (task.role() == Role.MASTER || !RoleRouter.compatible(regular, task).isEmpty()) {
            return regular;
        }
        List<Node> draining = allowed(view, RoleRouter.lastResort(view, task, depth > 0));
        return draining.isEmpty() ? regular : draining;
    }

    private List<Node> allowed(ClusterView view, List<Node> nodes) {
        return localOnly ? nodes.stream().filter(view.self()::isSameProcessAs).toList() : nodes;
    }

    /** Whose master executes it, if it is for one: a group's keys may be divided anew. */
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
                depth);
    }

    /** Nodes that are fit come first, and among them those never tried. */
    private List<Node> preferred(List<Node> open) {
        if (open.size() == 1) {
            return open;
        }
        List<Node> fresh = without(open, attempted);
        List<Node> choice = fresh.isEmpty() ? open : fresh;
        List<Node> fit = environment.fitness().admitNodes(choice);
        if (fit.isEmpty() && choice.size() < open.size()) {
            fit = environment.fitness().admitNodes(open);
        }
        return fit.isEmpty() ? environment.fitness().fallbackNodes(choice) : fit;
    }

    /** Finds the node that is chosen and takes it; null when the strategy wants none. The last one takes it in any case. */
    private Step.@Nullable SendAttempt selectNode(List<Node> choice, Attempt attempt, Node self) {
        for (List<Node> left = choice; ; ) {
            Node node = environment.chooser().choose(task, key, left).orElse(null);
            if (node == null) {
                return null;
            }
            NodeHealthGate.AttemptPermit begun =
                    environment.fitness().startAttempt(node, attempt, left.size() == 1, now);
            if (begun != null) {
                TaskObserver.AttemptObserver observedTry =
                        observed.attemptStarted(node, attempt, node.isSameProcessAs(self));
                Attempt traced = attempt.withTrace(observedTry.trace());
                current = new CurrentAttempt(
                        traced,
                        begun,
                        decisions.add(now, taskId, attempt.number(), node, choice.size()),
                        observedTry,
                        now);
                return new Step.SendAttempt(node, traced);
            }
            left = without(left, Set.of(node.incarnation()));
        }
    }

    private List<Node> withoutForcedOpen(List<Node> nodes) {
        List<Node> allowed = environment.fitness().withoutForcedOpen(nodes);
        if (allowed.isEmpty() && !nodes.isEmpty()) {
            lastObstacle = "the circuit breaker of each node that could execute it was forced open by hand";
            onlyBusy = false;
        }
        return allowed;
    }

    private List<Node> withoutBusy(List<Node> nodes) {
        return busyUntil.isEmpty()
                ? nodes
                : nodes.stream().filter(node -> remainingBusyNanos(node) == 0).toList();
    }

    /** How long the node does not want to be asked, in nanoseconds. */
    private long remainingBusyNanos(Node node) {
        Long until = busyUntil.get(node.incarnation());
        return until == null ? 0 : Math.max(0, until - now);
    }

    /** Most calls need no set at all. */
    private static Set<String> with(Set<String> incarnations, Node node) {
        Set<String> grown = incarnations.isEmpty() ? new HashSet<>() : incarnations;
        grown.add(node.incarnation());
        return grown;
    }

    private static List<Node> without(List<Node> nodes, Set<String> incarnations) {
        return incarnations.isEmpty()
                ? nodes
                : nodes.stream()
                        .filter(node -> !incarnations.contains(node.incarnation()))
                        .toList();
    }

    /** Nobody takes it at the moment: waits for the cluster to change, or a little, and begins a new round. */
    private Step waitForNode(ClusterView view, List<Node> able) {
        // The shutdown interrupts the parent, which then runs again. An exception from this call would fail it instead.
        boolean untilInterrupted = depth > 0 && view.self().state() == NodeState.DRAINING && view.isJoined();
        Optional<String> hopeless = task.role() == Role.MASTER && !untilInterrupted
                ? environment.outlook().reasonNotToWait(view)
                : Optional.empty();
        if (hopeless.isPresent()) {
            return failUndispatched(new NoMasterException(
                    "Task " + task + " (" + taskId + ") was not executed. " + hopeless.get(), task.name(), taskId));
        }
        boolean nobody = able.isEmpty();
        if (nobody) {
            onlyBusy = false;
        }
        // A full queue empties while time allows; whatever else is wrong has the time of an election to mend itself.
        long patience = onlyBusy ? searchingSince + NESTED_MAX_WAIT.toNanos() : endOfWaitForNode(view);
        boolean unlimited = onlyBusy ? depth == 0 : untilInterrupted;
        long until = unlimited || attemptDeadline - patience < 0 ? attemptDeadline : patience;
        if (until - now <= 0) {
            return failUndispatched(notAcceptedError(view, nobody, Duration.ofNanos(now - searchingSince)));
        }
        skipped = Set.of();
        if (view != lastRoundView) {
            // Whoever the change has brought, a new master for example, is about to be ready: worth asking soon.
            rounds = 0;
        }
        Duration pause = Duration.ofNanos(until - now);
        if (!nobody) {
            long rest = able.stream().mapToLong(this::remainingBusyNanos).min().orElse(0);
            pause = max(roundPause(), Duration.ofNanos(rest));
        }
        rounds++;
        lastRoundView = view;
        String refusal = nobody ? null : lastObstacle;
        Step.Obstacle obstacle = new Step.Obstacle(
                searchingSince,
                () -> refusal != null ? refusal : RoleRouter.describeNoCandidate(view, task.role(), partition(view)));
        return new Step.Wait(view.changed(), min(pause, Duration.ofNanos(until - now)), obstacle);
    }

    /** Waits longer while a node restarts: the only worker of a two-node cluster may need more time than an election. */
    private long endOfWaitForNode(ClusterView view) {
        long wait = environment.electionWait().toNanos();
        Long stop = environment.lastStop().get();
        if (stop == null || task.role() == Role.MASTER || view.self().state() == NodeState.DRAINING) {
            return searchingSince + wait;
        }
        return searchingSince + Math.max(wait, stop + RESTART_WAITS * wait - searchingSince);
    }

    private Duration roundPause() {
        return min(FIRST_ROUND_PAUSE.multipliedBy(1L << Math.min(rounds, 10)), LONGEST_ROUND_PAUSE);
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) <= 0 ? a : b;
    }

    private static Duration max(Duration a, Duration b) {
        return a.compareTo(b) >= 0 ? a : b;
    }

    /** To wait would not help: these nodes will not learn it. */
    private HaException noCapableNodeError(ClusterView view, List<Node> candidates) {
        String lacking = RoleRouter.describeIncompatibilities(view, candidates, task, partition(view));
        String why = Stream.of(lacking, lastObstacle == null ? "" : lastObstacle)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
        return new TaskRejectedException(
                "No node" + (task.role() == Role.ANY ? "" : " with the role " + task.role())
                        + " can execute task " + task + " (" + taskId + "): " + why
                        + (lacking.isEmpty() ? "" : ". Run the same version of the application there."),
                task.name(),
                taskId);
    }

    private HaException notAcceptedError(ClusterView view, boolean nobody, Duration waited) {
        String call = "Task " + task + " (" + taskId + ") was not executed: ";
        String after = " Waited " + waited.toMillis() + " ms.";
        if (nobody) {
            String why = call + RoleRouter.describeNoCandidate(view, task.role(), partition(view)) + after;
            return task.role() == Role.MASTER
                    ? new NoMasterException(why, task.name(), taskId)
                    : new NoNodeAvailableException(why, task.name(), taskId);
        }
        String why = call + "no node took it; the last obstacle: " + lastObstacle + "." + after;
        if (onlyBusy) {
            return new TaskRejectedException(
                    depth == 0
                            ? why
                            : why + " A task made this call, and waiting longer could deadlock."
                                    + " Make fewer calls at a time, or raise the limit.",
                    task.name(),
                    taskId);
        }
        return task.role() == Role.MASTER
                ? new NoMasterException(why, task.name(), taskId)
                : new NoNodeAvailableException(why, task.name(), taskId);
    }

    private Step nextQueryStep(OutcomeQuery asked) {
        ClusterView view = environment.view().get();
        if (environment.stopped().getAsBoolean()) {
            return abandonQuery(asked, "this node has stopped");
        }
        if (view.members().stream().noneMatch(asked.node()::isSameProcessAs)) {
            return abandonQuery(asked, "it has left the cluster");
        }
        if (attemptDeadline - now <= 0) {
            return abandonQuery(asked, "the time of the attempt was over");
        }
        return pauseUntil - now > 0
                ? new Step.Wait(view.changed(), Duration.ofNanos(pauseUntil - now), null)
                : new Step.QueryOutcome(
                        asked.node(), asked.attempt(), asked.unknown().callId());
    }

    /** It stays unknown. */
    private Step abandonQuery(OutcomeQuery asked, String whyNotAsked) {
        query = null;
        pauseUntil = now;
        decide(asked.node(), stillUnknown(asked, whyNotAsked));
        return next();
    }

    private static Outcome.Unknown stillUnknown(OutcomeQuery asked, String whyNotAsked) {
        return new Outcome.Unknown(
                asked.unknown().reason() + "; it could not be asked afterwards: " + whyNotAsked, false);
    }

    /** Nobody waits for the call any more: an attempt that has no outcome yet tells nothing of its node. */
    void abandon() {
        CurrentAttempt placed = current;
        if (placed != null) {
            current = null;
            readClock();
            placed.trial().abandon();
            placed.observed().finished(new Outcome.Cancelled(), now - placed.sinceNanos());
        }
        if (end == null && !abandoned) {
            abandoned = true;
            readClock();
            observed.finished(CallResult.CANCELLED, null, tookNanos());
        }
    }

    private void end(Step last, CallResult ending, @Nullable Throwable error) {
        end = last;
        if (!abandoned) {
            observed.finished(ending, error, tookNanos());
        }
    }

    /** Takes the outcome of the attempt that the last {@link Step.SendAttempt} or {@link Step.QueryOutcome} was about. */
    void onOutcome(Node node, Outcome outcome) {
        readClock();
        CurrentAttempt placed = current;
        if (outcome instanceof Outcome.Unknown unknown && unknown.callId() != 0 && placed != null) {
            query = new OutcomeQuery(
                    node,
                    placed.attempt(),
                    unknown,
                    now + queryTimeout(node, unknown).toNanos());
        } else if (query == null) {
            decide(node, outcome);
        } else {
            onQueryResult(query, outcome);
        }
    }

    /** Where another attempt may follow, only a node that is reached at once is asked: the work goes on sooner without it. */
    private Duration queryTimeout(Node node, Outcome.Unknown unknown) {
        boolean another = isRerun(unknown)
                || retry.allowsAnother(attempt() - reruns) && mayRepeat(unknown, unknownError(node, unknown));
        return another ? Duration.ZERO : QUERY_TIMEOUT;
    }

    /** Returns whether the attempt may be repeated without counting towards {@code maxAttempts}. */
    private boolean isRerun(Outcome.Unknown unknown) {
        boolean entitled = task.isRun()
                ? !unknown.timedOut()
                : unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED && retry.allowsAnother(1);
        return entitled && mayRerun();
    }

    private boolean mayRerun() {
        return task.onNodeLoss() == NodeLoss.RERUN && reruns < MAX_RERUNS;
    }

    private boolean mayRepeat(Outcome.Unknown unknown, HaException error) {
        return (unknown.timedOut() || task.onNodeLoss() == NodeLoss.RERUN) && retry.covers(error);
    }

    private void onQueryResult(OutcomeQuery asked, Outcome outcome) {
        long retryAt = now + QUERY_PAUSE.toNanos();
        if (outcome instanceof Outcome.NotSent && asked.until() - retryAt >= 0) {
            pauseUntil = retryAt;
            return;
        }
        query = null;
        if (outcome instanceof Outcome.NotSent notSent) {
            decide(asked.node(), stillUnknown(asked, notSent.reason()));
        } else if (outcome instanceof Outcome.Unknown unknown && unknown.cause() == Outcome.Unknown.Cause.LOST) {
            decide(asked.node(), stillUnknown(asked, unknown.reason()));
        } else {
            decide(asked.node(), outcome);
        }
    }

    private void decide(Node node, Outcome outcome) {
        CurrentAttempt placed = current;
        if (placed != null) {
            current = null;
            placed.trial().complete(outcome, now);
            placed.decision().recordOutcome(outcome);
            placed.observed().finished(outcome, now - placed.sinceNanos());
        }
        if (outcome instanceof Outcome.Succeeded succeeded) {
            onSuccess(node, succeeded);
        } else if (outcome instanceof Outcome.Failed failed) {
            boolean rerun = task.isRun() && mayRerun() && (failed.isInterruptedCall() || failed.isLostCall());
            reruns += rerun ? 1 : 0;
            retryOrFail(node, failed.error(), CallResult.FAILED, rerun || retry.covers(failed), !rerun);
        } else if (outcome instanceof Outcome.Unknown unknown) {
            HaException error = unknownError(node, unknown);
            boolean rerun = isRerun(unknown);
            reruns += rerun ? 1 : 0;
            // Only a timeout gets a pause: a lost or stopped node is simply replaced by another.
            retryOrFail(
                    node,
                    error,
                    CallResult.UNKNOWN,
                    rerun && task.isRun() || mayRepeat(unknown, error),
                    unknown.timedOut());
        } else if (outcome instanceof Outcome.NotSent notSent) {
            skipNode(node, "node " + node.id() + ": " + notSent.reason(), false);
        } else if (outcome instanceof Outcome.Refused refused) {
            if (refused.refusal().isPermanent()) {
                unable = with(unable, node);
            }
            if (!refused.retryAfter().isZero()) {
                if (busyUntil.isEmpty()) {
                    busyUntil = new HashMap<>();
                }
                busyUntil.put(node.incarnation(), now + refused.retryAfter().toNanos());
            }
            skipNode(node, refused.message(), refused.refusal() == Refusal.BUSY);
        } else {
            Throwable error = new CancellationException(
                    "Task " + task + " (" + taskId + ") was cancelled while it was with node " + node.id());
            end(new Step.Throw(error), CallResult.CANCELLED, error);
        }
    }

    /** What has run to its end is not run again, also when its caller does not get what it returned. */
    private void onSuccess(Node node, Outcome.Succeeded outcome) {
        attempts++;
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

    private void skipNode(Node node, String obstacle, boolean busy) {
        skipped = with(skipped, node);
        lastObstacle = obstacle;
        onlyBusy &= busy;
    }

    private void retryOrFail(Node node, Throwable error, CallResult ending, boolean covered, boolean withPause) {
        attempts++;
        lastResult = ending;
        attempted = with(attempted, node);
        Duration pause = withPause ? retry.pauseAfter(attempts - reruns) : Duration.ZERO;
        if (!covered || !retry.allowsAnother(attempts - reruns) || callDeadline - now <= pause.toNanos()) {
            end(new Step.Throw(error), ending, error);
            return;
        }
        if (withPause) {
            if (!environment.budget().tryAcquire()) {
                failForExhaustedBudget(error);
                return;
            }
        } else {
            // A lost node takes all its attempts at once, long ones too: they queue for what each second brings.
            pause = environment.budget().reserve(min(environment.electionWait(), Duration.ofNanos(callDeadline - now)));
            if (pause.isNegative()) {
                failForExhaustedBudget(error);
                return;
            }
        }
        lastError = error;
        pauseUntil = now + pause.toNanos();
        resetForNextAttempt(pauseUntil);
    }

    private void failForExhaustedBudget(Throwable error) {
        suppress(
                error,
                new HaException("Task " + task + " (" + taskId + ") was not tried again after attempt "
                        + attempts + ": the retry budget of this node (" + environment.budget()
                        + ") is used up. If its calls may cause more load than that when they fail, raise ha.dispatch.retry-budget"
                        + " or ha.dispatch.retry-budget-minimum."));
        end(new Step.Throw(error), lastResult, error);
    }

    private HaException unknownError(Node node, Outcome.Unknown unknown) {
        String message = "Whether task " + task + " (" + taskId + ", attempt " + attempt() + ") was executed on node "
                + node.id() + " is unknown: " + unknown.reason()
                + (!unknown.timedOut() && task.onNodeLoss() == NodeLoss.FAIL
                        ? ". It is not started again, because it has onNodeLoss = FAIL."
                        : retry.allowsAnother(1) ? "." : ". It is not tried again: it has no retry.");
        HaException error = unknown.timedOut()
                ? new TaskTimeoutException(message, task.name(), taskId, node.id(), null)
                : new TaskOutcomeUnknownException(message, task.name(), taskId, node.id(), null);
        // A durable task or scheduled run that fails with this exception counts as interrupted or lost, too.
        if (unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED) {
            error.addSuppressed(new InterruptedException(unknown.reason()));
        } else if (unknown.cause() == Outcome.Unknown.Cause.LOST) {
            error.addSuppressed(new ConnectException(unknown.reason()));
        }
        return error;
    }

    /** Once: the exception is the application's, and could be one and the same object for ever. */
    private static void suppress(Throwable shown, HaException behind) {
        if (Arrays.stream(shown.getSuppressed()).noneMatch(HaException.class::isInstance)) {
            shown.addSuppressed(behind);
        }
    }

    /** Nobody takes the attempt. What became of an earlier one matters more to the caller than this. */
    private Step failUndispatched(HaException error) {
        Throwable shown = error;
        if (lastError != null) {
            suppress(lastError, error);
            shown = lastError;
        }
        Step last = new Step.Throw(shown);
        end(last, lastResult, shown);
        return last;
    }
}

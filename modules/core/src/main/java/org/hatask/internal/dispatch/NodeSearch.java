package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.balance.MissingLinks;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a node that accepts one attempt, and decides how long the call waits for such a node. A <em>round</em> offers the attempt to
 * each node once. A pause or a change of the cluster separates the rounds. If the nodes publish slots for the task, the attempt also
 * needs a place, for which it waits in the {@link CallQueue}. Each attempt has its own instance. Not thread-safe.
 */
final class NodeSearch {

    private static final Duration FIRST_ROUND_PAUSE = Duration.ofMillis(5);
    private static final Duration LONGEST_ROUND_PAUSE = Duration.ofMillis(250);

    /** A node that refuses an attempt later than this had accepted the attempt into a queue. */
    private static final Duration LATEST_PROMPT_REFUSAL = Duration.ofSeconds(1);

    private final Call call;
    private final Target target;
    private final NodeSelector selector;
    private final CallEnvironment environment;
    private final Window window;
    private final CallQueue.Ticket ticket;

    private int rounds;
    private @Nullable ClusterView lastRoundView;
    private long lastOfferNanos;

    /** The start of {@code ha.election.wait}. Null after a busy node or a queue, until a round finds no node again. */
    private @Nullable Long withoutNodeSince;

    /** The last epoch of the call's partition when a round first found no master; null before that round. */
    private @Nullable Long awaitedEpoch;

    /** Why the attempt was last not accepted, as a clause for messages; null if there was no obstacle yet. */
    private @Nullable String lastObstacle;

    /**
     * The times of a search, on the monotonic clock.
     *
     * @param calledAt when the call was made
     * @param start when the search starts
     * @param deadline when the attempt times out
     * @param waitingSince since when the caller has waited for this attempt. A renewed deadline does not change this time
     */
    record Window(long calledAt, long start, long deadline, long waitingSince) {}

    NodeSearch(Call call, Target target, NodeSelector selector, CallEnvironment environment, Window window) {
        this.call = call;
        this.target = target;
        this.selector = selector;
        this.environment = environment;
        this.window = window;
        this.ticket =
                environment.callQueues().of(call).newTicket(call.callerThread(), window.calledAt(), window.start());
        this.lastOfferNanos = window.start();
        this.withoutNodeSince = window.start();
    }

    Window window() {
        return window;
    }

    /** Ends the search, so that the calls behind this one continue. */
    void close() {
        ticket.leave();
    }

    /** Returns the action that sends the attempt with this number, a wait, or the final action if no node will accept the attempt. */
    Action next(int number, CallReporter reporter, long now) {
        if (window.start() - now > 0) {
            return new Action.Wait(new CompletableFuture<>(), Duration.ofNanos(window.start() - now), null);
        }
        boolean inTime = window.deadline() - now > 0;
        if (!ticket.hasTurn(selector.avoidedNodes(now), now) && inTime) {
            long nanos = Math.min(window.deadline() - now, selector.nanosUntilPreferenceEnds(now));
            return waitInQueue(Duration.ofNanos(nanos), now);
        }
        ClusterView view = environment.view().get();
        Action finalAction = target.finalAction(view, selector.hasIncapableNode() ? lastObstacle : null);
        if (finalAction != null) {
            return finalAction;
        }
        List<Node> candidates = target.candidates(view);
        List<Node> capableNodes = selector.capable(candidates);
        if (!candidates.isEmpty() && capableNodes.isEmpty()) {
            return failForIncapableNodes(view, candidates);
        }
        List<Node> availableNodes = selector.remainingInRound(capableNodes, window.deadline(), now);
        if (!availableNodes.isEmpty()) {
            boolean needsPlace = hasSlots(capableNodes);
            Attempt attempt = call.attempt(view, number, window);
            Action action = inTime || (needsPlace && ticket.hasWaited())
                    ? offer(selector.preferred(availableNodes, now), capableNodes, needsPlace, attempt, reporter, now)
                    : null;
            if (action != null) {
                return action;
            }
            if (lastObstacle == null && !inTime) {
                return call.rejected(
                        call.label() + " was not executed: the timeout expired before any node was tried.");
            }
            lastObstacle = Objects.requireNonNullElse(lastObstacle, "the load balancer selected no node");
        }
        return waitForNode(view, capableNodes, now);
    }

    /** One node without slots would take all calls that the others have no room for, so then only the strategy chooses. */
    private boolean hasSlots(List<Node> capableNodes) {
        TaskDefinition task = call.task();
        return task.placement().takesAnyNode() && capableNodes.stream().allMatch(node -> node.slotsOf(task.name()) > 0);
    }

    /**
     * Sends the attempt to a preferred node with room, or waits for one. The last remaining node is used regardless of its circuit breaker,
     * unless the call can wait for a full one. Returns null if the load balancer rejects all nodes.
     *
     * @param needsPlace false if the call always has room. The attempt then gets no place, so that the rules for an overloaded node apply
     */
    private @Nullable Action offer(
            List<Node> preferredNodes,
            List<Node> capableNodes,
            boolean needsPlace,
            Attempt attempt,
            CallReporter reporter,
            long now) {
        List<Node> inTime = needsPlace ? ticket.inTime(preferredNodes, window.deadline(), now) : preferredNodes;
        if (inTime.isEmpty()) {
            reportRejection(preferredNodes, now);
            return call.rejected(
                    call.label() + " was not executed: after a wait of " + waitedText(now)
                            + " for a free slot, the call had too little time left to finish. Make fewer calls, add nodes, or raise the task's timeout or its slots.");
        }
        List<Node> withRoom = needsPlace ? ticket.withRoom(inTime, selector.recentlyLeftNodes(now), now) : inTime;
        boolean othersAreFull = withRoom.size() < preferredNodes.size();
        while (!withRoom.isEmpty()) {
            Node node = target.choose(withRoom);
            if (node == null) {
                break;
            }
            CallQueue.Place place = needsPlace ? ticket.tryOccupy(node, selector.usableNodes(), now) : null;
            if (needsPlace && place == null) {
                othersAreFull = true;
            } else {
                boolean anyway = withRoom.size() == 1 && !othersAreFull;
                AttemptPermit permit =
                        environment.routing().verdict().breakers().startAttempt(node, attempt, place, anyway, now);
                if (permit != null) {
                    selector.startTrialIfDue(node, capableNodes);
                    ticket.leave();
                    lastOfferNanos = now;
                    Node self = environment.view().get().self();
                    return reporter.startAttempt(node, permit, place, attempt, self, now);
                } else if (place != null) {
                    place.releaseUnused();
                }
            }
            withRoom = RoleRouter.filter(withRoom, other -> !other.isSameProcessAs(node));
        }
        if (!othersAreFull) {
            return null;
        }
        if (preferredNodes.stream().anyMatch(environment.routing().verdict()::isReachable)) {
            ticket.recordAllFull(now);
        }
        selector.startRound();
        return waitInQueue(Durations.min(ticket.nextPoll(inTime, now), Duration.ofNanos(window.deadline() - now)), now);
    }

    private Action waitInQueue(Duration atMost, long now) {
        Action.Obstacle obstacle = new Action.Obstacle(window.start(), () -> "no node has a free slot for the task");
        return new Action.Wait(ticket.await(selector.avoidedNodes(now), now), atMost, obstacle);
    }

    /** An ordered call mostly waits for the other calls of its key, which shows nothing about the node. */
    private void reportRejection(List<Node> fullNodes, long now) {
        TaskDefinition task = call.task();
        if (!task.flow().isOrdered()) {
            fullNodes.forEach(node -> environment.routing().verdict().breakers().onRejection(node, task.name(), now));
        }
    }

    private String waitedText(long now) {
        return Durations.format(Duration.ofNanos(now - window.waitingSince()));
    }

    void onNotSent(Node node, Outcome.NotSent notSent) {
        selector.skip(node);
        lastObstacle = "node " + node.id() + ": " + notSent.reason();
    }

    void onRefusal(Node node, Outcome.Refused refused, long now) {
        if (refused.refusal() == Refusal.HANDED_BACK) {
            selector.onHandBack(node, now - window.start(), now);
        } else {
            selector.onRefusal(node, refused, now);
        }
        lastObstacle = refused.message();
        if (now - lastOfferNanos > LATEST_PROMPT_REFUSAL.toNanos()) {
            withoutNodeSince = null;
        }
    }

    /** Ends a round in which no node accepted the attempt: waits for a cluster change or a short pause, or fails the call. */
    private Action waitForNode(ClusterView view, List<Node> capableNodes, long now) {
        // The call lacks a node, not a place.
        // At the head of a line, it would add its own wait to that of each call behind it.
        ticket.leave();
        // On a stopping node, a nested call waits until the shutdown interrupts the calling task, which can then run
        // again elsewhere. An exception from this call would make the calling task fail instead.
        boolean untilInterrupted = call.isNested() && view.self().state() == NodeState.DRAINING && view.isJoined();
        boolean noCandidate = capableNodes.isEmpty();
        Optional<String> reasonNotToWait = untilInterrupted ? Optional.empty() : reasonNotToWait(view, noCandidate);
        if (reasonNotToWait.isPresent()) {
            return call.noNode(call.label() + " was not executed. " + reasonNotToWait.get());
        }
        long limit = window.deadline();
        if (capableNodes.stream().anyMatch(selector::isBusy)) {
            withoutNodeSince = null;
        } else {
            withoutNodeSince = ticket.notBeforeAllFull(Objects.requireNonNullElse(withoutNodeSince, now));
            boolean missing =
                    call.task().placement().role() == Role.MASTER && recordMasterWait(view, withoutNodeSince, now);
            if (missing && !call.isNested()) {
                return fail(view, noCandidate, "Did not wait, because an earlier call has used up ha.election.wait");
            }
            limit = untilInterrupted ? limit : target.endOfWait(view, withoutNodeSince);
        }
        Duration left = Duration.ofNanos(Math.min(limit - now, window.deadline() - now));
        if (left.isNegative() || left.isZero()) {
            reportRejection(RoleRouter.filter(capableNodes, selector::isBusy), now);
            return fail(view, noCandidate, "Waited " + waitedText(now));
        }
        Duration pause = startNextRound(view, capableNodes, now);
        String refusal = noCandidate ? null : lastObstacle;
        Action.Obstacle obstacle =
                new Action.Obstacle(window.start(), () -> refusal != null ? refusal : describeNoCandidate(view));
        return new Action.Wait(view.changed(), noCandidate ? left : Durations.min(pause, left), obstacle);
    }

    /** Records a round without a master, and returns whether the master was {@linkplain MissingMasters missing} before this wait. */
    private boolean recordMasterWait(ClusterView view, long since, long now) {
        Partition partition = call.partition(view);
        long epoch = partition.isCluster()
                ? view.lastEpoch()
                : view.assignment().state(partition).epoch();
        awaitedEpoch = Objects.requireNonNullElse(awaitedEpoch, epoch);
        // The time that the call has waited for a former master does not count against a new one.
        return awaitedEpoch == epoch && environment.waits().missingMasters().recordWait(partition, epoch, since, now);
    }

    /** Returns why no node can be expected, in full sentences, or empty if waiting may help. */
    private Optional<String> reasonNotToWait(ClusterView view, boolean noCandidate) {
        TaskDefinition task = call.task();
        MasterWaitPolicy policy = environment.waits().masterPolicy();
        Optional<String> noMaster =
                task.placement().role() == Role.MASTER ? policy.reasonNotToWait(view) : Optional.empty();
        if (noMaster.isPresent() || !noCandidate) {
            return noMaster;
        }
        Optional<String> missingLinks =
                MissingLinks.reasonNotToWait(view, task, call.partition(view), policy == MasterWaitPolicy.ELECTED);
        if (missingLinks.isPresent()) {
            return missingLinks;
        }
        return environment.waits().expectsLabelledNode().test(view)
                        || RoleRouter.missingLabels(view, task).isEmpty()
                ? Optional.empty()
                : Optional.of(describeNoCandidate(view));
    }

    /** Starts a round, and returns the pause before its first offer. */
    @SuppressWarnings("ReferenceEquality") // Every change replaces the view.
    private Duration startNextRound(ClusterView view, List<Node> capableNodes, long now) {
        selector.startRound();
        if (view != lastRoundView) {
            // The cluster has changed, so a node such as a new master may be ready soon. Reset the backoff.
            rounds = 0;
            lastRoundView = view;
        }
        Duration backoff =
                Durations.min(FIRST_ROUND_PAUSE.multipliedBy(1L << Math.min(rounds, 10)), LONGEST_ROUND_PAUSE);
        rounds++;
        long busyNanos = capableNodes.stream()
                .mapToLong(node -> selector.remainingBusyNanos(node, window.deadline(), now))
                .min()
                .orElse(0);
        return Durations.max(backoff, Duration.ofNanos(busyNanos));
    }

    private String describeNoCandidate(ClusterView view) {
        return RoleRouter.describeNoCandidate(view, call.task(), call.partition(view));
    }

    /** Fails the call because the candidates can never execute the task, so that waiting would not help. */
    private Action failForIncapableNodes(ClusterView view, List<Node> candidates) {
        TaskDefinition task = call.task();
        String incompatibilities = RoleRouter.describeIncompatibilities(view, candidates, task, call.partition(view));
        String why = Stream.of(incompatibilities, lastObstacle == null ? "" : lastObstacle)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
        Role role = task.placement().role();
        String remedy = task.isImported()
                ? ". Deploy the executing application with the interface that this client imports."
                : ". Deploy the same version of the application on these nodes.";
        return call.rejected("No node" + (role == Role.ANY ? "" : " with the role " + role)
                + " can execute task " + task + " (" + call.id() + "): " + why
                + (incompatibilities.isEmpty() ? "" : remedy));
    }

    private Action fail(ClusterView view, boolean noCandidate, String aboutWait) {
        String reason = noCandidate
                ? describeNoCandidate(view)
                : "no node accepted the call. Last reason: " + lastObstacle + ".";
        String why = call.label() + " was not executed: " + reason + " " + aboutWait + ".";
        return withoutNodeSince == null ? call.rejected(why) : call.noNode(why);
    }
}

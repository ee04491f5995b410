package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.CommandHandler.Command;
import org.hatask.internal.cluster.GroupCommandHandler;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.text.Phrases;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes operator commands (promote, demote, drain, resume) for a single group of MASTER tasks, or for one {@link Partition} of a group.
 * The receiving node writes the command into the {@link Assignment}, which all masters follow, so the command survives the receiving node.
 * Thread-safe.
 */
public final class StoreGroupCommandHandler implements GroupCommandHandler {

    private static final Logger log = LoggerFactory.getLogger(StoreGroupCommandHandler.class);
    private static final int MAX_NAME = 200;
    private static final int MAX_TRIES = 20;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    private final StoreGroups groups;
    private final Loop loop;
    private final String clusterName;
    private final Duration resultWait;

    /** Signals that a command is not allowed. The message gives the reason and the remedy. */
    private static final class CommandRefusedException extends RuntimeException {
        CommandRefusedException(String reason) {
            super(reason, null, false, false);
        }
    }

    /** @param resultWait how long a submission waits for the result before reporting that the command is still in progress */
    public StoreGroupCommandHandler(StoreGroups groups, String clusterName, Duration resultWait) {
        this.groups = groups;
        this.loop = groups.store.loop();
        this.clusterName = clusterName;
        this.resultWait = resultWait;
    }

    @Override
    public CompletableFuture<OperatorAction> submit(Command command, String target) {
        OperatorAction action =
                OperatorAction.received(command, groups.state.view().self().id(), loop.now());
        String group = OneLine.of(target, MAX_NAME);
        String why = command.why() == null ? "" : " (" + command.why() + ")";
        // Only a promotion or a demotion stores its cause.
        String cause = command.by()
                + (command.kind() == CommandKind.PROMOTE ? " promoted " : " demoted ")
                + command.node()
                + why;
        CompletableFuture<OperatorAction> result = new CompletableFuture<>();
        loop.execute(() -> attempt(command, action, group, cause, MAX_TRIES, result));
        return Timeouts.completeAfter(
                        result,
                        action.withProgress(
                                "The command is still in progress. See /actuator/ha/groups for the result."),
                        resultWait.toNanos())
                .thenApply(finished -> {
                    log.info(
                            "[{}] Result of the operator command {} of node {} by {}{} for group {}: {}, {}",
                            clusterName,
                            command.kind(),
                            command.node(),
                            command.by(),
                            why,
                            group,
                            finished.result(),
                            finished.message());
                    return finished;
                });
    }

    private void attempt(
            Command command,
            OperatorAction action,
            String target,
            String cause,
            int tries,
            CompletableFuture<OperatorAction> result) {
        Assignment current = groups.state.view().assignment();
        try {
            Partition partition = partition(current, target, action.kind());
            Assignment next = switch (action.kind()) {
                case PROMOTE -> promote(checkEpoch(command, current, partition), partition, action.node(), cause);
                case DEMOTE -> demote(checkEpoch(command, current, partition), partition, action.node(), cause);
                case DRAIN, RESUME -> drainOrResume(current, partition.group(), action);
                case DISMISS ->
                    throw new CommandRefusedException("A node is dismissed for the whole cluster, so omit the group.");
            };
            loop.onResult(groups.write(current, next), done -> {
                if (done) {
                    awaitResult(action, partition, result);
                } else if (tries > 1 && !result.isDone()) {
                    loop.schedule(RETRY_PAUSE, () -> attempt(command, action, target, cause, tries - 1, result));
                } else {
                    result.complete(action.withResult(
                            CommandResult.FAILED,
                            "The store did not confirm the command. Check /actuator/ha/groups before you repeat it.",
                            loop.now()));
                }
            });
        } catch (CommandRefusedException e) {
            result.complete(action.withResult(CommandResult.REFUSED, String.valueOf(e.getMessage()), loop.now()));
        }
    }

    private static Partition partition(Assignment current, String target, CommandKind kind) {
        int slash = target.lastIndexOf('/');
        String group = slash < 0 ? target : target.substring(0, slash);
        List<PartitionState> states = current.groups().get(group);
        if (states == null) {
            throw new CommandRefusedException("There is no group '" + group + "'. "
                    + Phrases.existing("group", current.groups().keySet()));
        }
        boolean wholeGroup = kind != CommandKind.PROMOTE && kind != CommandKind.DEMOTE;
        if (slash < 0 && (wholeGroup || states.size() == 1)) {
            // For a command on the whole group, partition 0 stands for the group.
            return new Partition(group, 0);
        }
        String number = target.substring(slash + 1);
        if (wholeGroup || slash < 0 || !number.matches("[0-9]{1,5}") || Integer.parseInt(number) >= states.size()) {
            throw new CommandRefusedException(
                    wholeGroup
                            ? "This command applies to the whole group " + group + ", so omit the partition number."
                            : "Group " + group + " has " + Phrases.count(states.size(), "partition", "partitions")
                                    + ". Name a partition, such as " + group + "/0.");
        }
        return new Partition(group, Integer.parseInt(number));
    }

    /** Returns the assignment, or refuses the command if the partition's epoch differs from the epoch that the operator expects. */
    private static Assignment checkEpoch(Command command, Assignment current, Partition partition) {
        Long expectedEpoch = command.epoch();
        long epoch = current.state(partition).epoch();
        if (expectedEpoch != null && expectedEpoch != epoch) {
            throw new CommandRefusedException("The command expects epoch " + expectedEpoch + ", but " + partition
                    + " is in epoch " + epoch + ". Check /actuator/ha/groups before you repeat the command.");
        }
        return current;
    }

    private Assignment promote(Assignment current, Partition partition, String node, String cause) {
        Assignment next = groups.assignments.allocator(current).move(partition, node, cause);
        if (next == null) {
            throw new CommandRefusedException("Node " + node + " cannot be master of " + partition + ": "
                    + obstacle(current, partition.group(), node));
        }
        return next;
    }

    /** Returns why the allocator does not give the group to the node, with a remedy. */
    private String obstacle(Assignment current, String group, String id) {
        ClusterView view = groups.state.view();
        Node node = view.member(id).orElse(null);
        if (node == null) {
            return "the node is not a member.";
        }
        if (!node.masterEligible() || !node.acceptsTasks()) {
            return (node.masterEligible() ? "ha.node.accepts-tasks" : "ha.node.master-eligible")
                    + " is false on that node.";
        }
        if (node.state() == NodeState.DRAINING) {
            return "the node is about to stop.";
        }
        if (view.commands().isDrained(id) || current.isDrained(group, id)) {
            return "the node is drained. Resume it first.";
        }
        Set<String> missing = node.missingLabels().ofGroup(group);
        if (!missing.isEmpty()) {
            return "the node lacks " + Labels.describe(missing) + ". Choose another node, or change ha.node.labels.";
        }
        if (node.marks().handOver() != null) {
            return node.marks().handOver() + ". It would hand over again at once, so repair it first.";
        }
        if (groups.assignments.candidates(current).stream()
                .noneMatch(candidate ->
                        candidate.leader().is(node) && candidate.groups().containsKey(group))) {
            return "the node has not registered the group. It has just started, or does not declare the group.";
        }
        if (!node.acceptsLinks() && view.members().stream().anyMatch(Node::acceptsLinks)) {
            return "the node accepts no links, so other nodes could not call it.";
        }
        return "a @MasterOnly bean of the group fails or is missing on that node. Check /actuator/ha/components.";
    }

    private Assignment demote(Assignment current, Partition partition, String node, String cause) {
        Assignment.Leader master = current.state(partition).master();
        if (master == null || !master.nodeId().equals(node)) {
            throw new CommandRefusedException("Node " + node + " is not master of " + partition + "; "
                    + (master == null ? "there is no master." : "the master is " + master.nodeId() + "."));
        }
        Assignment next = groups.assignments.allocator(current).move(partition, null, cause);
        if (next == null) {
            throw new CommandRefusedException("No other node could be master of " + partition
                    + ". Start or resume one first, with all labels that the group requires.");
        }
        return next;
    }

    private Assignment drainOrResume(Assignment current, String group, OperatorAction action) {
        boolean drains = action.kind() == CommandKind.DRAIN;
        if (current.isDrained(group, action.node()) == drains) {
            throw new CommandRefusedException("Node " + action.node()
                    + (drains ? " is drained already" : " is not drained") + " for group " + group + ".");
        }
        if (drains && groups.state.view().member(action.node()).isEmpty()) {
            throw new CommandRefusedException("There is no member " + action.node() + " now.");
        }
        if (drains && !groups.assignments.allocator(current).canAnotherNodeBecomeMaster(group, action.node())) {
            throw new CommandRefusedException("No other node could be master of group " + group
                    + ": start or resume one first, with all labels that the group requires.");
        }
        Map<String, Set<String>> next = new HashMap<>(current.drained());
        Set<String> nodes = new TreeSet<>(next.getOrDefault(group, Set.of()));
        if (drains) {
            nodes.add(action.node());
        } else {
            nodes.remove(action.node());
        }
        next.put(group, nodes);
        next.values().removeIf(Set::isEmpty);
        return current.withDrained(next);
    }

    /** Completes the result when the command has taken effect. Does not block a thread. */
    private void awaitResult(OperatorAction action, Partition partition, CompletableFuture<OperatorAction> result) {
        ClusterView view = groups.state.view();
        Assignment.Leader master = view.assignment().state(partition).master();
        boolean isMaster = master != null && master.nodeId().equals(action.node());
        boolean isDone = switch (action.kind()) {
            case PROMOTE -> isMaster;
            case DEMOTE -> !isMaster;
            case DRAIN, RESUME, DISMISS -> true;
        };
        if (isDone) {
            result.complete(action.withResult(
                    CommandResult.DONE,
                    action.kind() == CommandKind.PROMOTE || action.kind() == CommandKind.DEMOTE
                            ? (master == null ? "No node" : master.nodeId()) + " is master of " + partition + "."
                            : "The command is in force.",
                    loop.now()));
        } else if (!result.isDone()) {
            loop.onResult(view.changed(), changed -> awaitResult(action, partition, result));
        }
    }
}

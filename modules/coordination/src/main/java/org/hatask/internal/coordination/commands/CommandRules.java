package org.hatask.internal.coordination.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.CommandHandler.Command;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an operator command is allowed, and computes its effect. Does not access the store; {@link StoreCommandHandler} does
 * that. The appointed node is the node that an operator has last promoted.
 *
 * @param operatorChoosesMaster whether only operators choose the master
 */
record CommandRules(boolean operatorChoosesMaster) {

    /** A command that has not finished after this time no longer blocks other commands. */
    private static final Duration ABANDONED_AFTER = Duration.ofMinutes(2);

    /**
     * Returns the reason for refusing the command, with a remedy, or empty if the command is allowed.
     *
     * @param epoch the newest epoch
     */
    Optional<String> findRefusal(
            Command command, ClusterView view, OperatorCommands commands, long epoch, Instant now) {
        Long expectedEpoch = command.epoch();
        if (expectedEpoch != null && expectedEpoch != epoch) {
            return Optional.of("The command expects epoch " + expectedEpoch + ", but the cluster is in epoch " + epoch
                    + ". Check /actuator/ha before you repeat the command.");
        }
        return switch (command.kind()) {
            case PROMOTE -> checkPromotion(command, view, commands, now);
            case DEMOTE -> checkDemotion(command, view, commands, now);
            case DRAIN -> checkDrain(command, view, commands);
            case RESUME ->
                commands.isDrained(command.node())
                        ? Optional.empty()
                        : Optional.of("Node " + command.node() + " is not drained.");
            case DISMISS ->
                view.member(command.node())
                        .map(node -> "Node " + node.id() + " is a member. Only a node that has left can be dismissed.");
        };
    }

    private Optional<String> checkPromotion(Command command, ClusterView view, OperatorCommands commands, Instant now) {
        Node node = view.member(command.node()).orElse(null);
        if (node == null) {
            return Optional.of(notAMember(command.node(), view));
        }
        if (!node.masterEligible() || !node.acceptsTasks()) {
            return Optional.of("Node " + node.id() + " cannot become master: "
                    + (node.masterEligible() ? "ha.node.accepts-tasks" : "ha.node.master-eligible")
                    + " is false on that node.");
        }
        if (commands.isDrained(node.id())) {
            return Optional.of("Node " + node.id() + " is drained: resume it first.");
        }
        if (node.state() == NodeState.DRAINING) {
            return Optional.of("Node " + node.id() + " is about to stop.");
        }
        if (!operatorChoosesMaster && node.marks().handOver() != null) {
            return Optional.of(
                    "Node " + node.marks().handOver() + ". It would hand over again at once, so repair it first.");
        }
        OperatorCommands.Appointment appointment = commands.appointment();
        boolean appointed = appointment != null && appointment.appoints(node);
        // Promoting the current master is allowed if that replaces the appointment, for example a demotion.
        if (view.isMaster(node) && (appointed || (!operatorChoosesMaster && appointment == null))) {
            return Optional.of("Node " + node.id() + " is master already.");
        }
        return checkInProgress(view, commands, now);
    }

    private Optional<String> checkDemotion(Command command, ClusterView view, OperatorCommands commands, Instant now) {
        OperatorCommands.Appointment appointment = commands.appointment();
        Master master = view.master();
        boolean isMaster = master != null && master.nodeId().equals(command.node());
        boolean isAppointed =
                operatorChoosesMaster && appointment != null && command.node().equals(appointment.nodeId());
        if (!isMaster && !isAppointed) {
            return Optional.of("Node " + command.node() + " is not master; "
                    + (master == null ? "there is no master." : "the master is " + master.nodeId() + "."));
        }
        if (!operatorChoosesMaster && isOnlyPossibleMaster(command.node(), view)) {
            return Optional.of("No other node could be master: start one, or resume one that is drained.");
        }
        return checkInProgress(view, commands, now);
    }

    private Optional<String> checkDrain(Command command, ClusterView view, OperatorCommands commands) {
        if (commands.isDrained(command.node())) {
            return Optional.of("Node " + command.node() + " is drained already.");
        }
        if (view.member(command.node()).isEmpty()) {
            return Optional.of(notAMember(command.node(), view));
        }
        OperatorCommands.Appointment appointment = commands.appointment();
        if (operatorChoosesMaster && appointment != null && command.node().equals(appointment.nodeId())) {
            return Optional.of("Node " + command.node()
                    + " is the appointed master, and no other node would take over: promote another node first.");
        }
        Master master = view.master();
        boolean isMaster = master != null && master.nodeId().equals(command.node());
        if (!operatorChoosesMaster && isMaster && isOnlyPossibleMaster(command.node(), view)) {
            return Optional.of("Node " + command.node()
                    + " is master and no other node could be: start one, or resume one that is drained.");
        }
        List<Node> others = view.members().stream()
                .filter(node -> node.canReceiveTasks() && !node.id().equals(command.node()))
                .toList();
        if (others.isEmpty()) {
            return Optional.of("No node would be left to execute tasks: start or resume another node first.");
        }
        return view.member(command.node())
                .filter(node -> node.acceptsTasks()
                        && (MissingLabels.isIrreplaceable(node, others, MissingLabels::tasks)
                                || MissingLabels.isIrreplaceable(node, others, MissingLabels::groups)))
                .map(node -> "No node would be left for work that requires labels of node " + node.id()
                        + ": start or resume another node with " + Labels.describe(node.labels()) + " first.");
    }

    private static boolean isOnlyPossibleMaster(String nodeId, ClusterView view) {
        return view.members().stream()
                .noneMatch(node -> node.mayBecomeMaster() && !node.id().equals(nodeId));
    }

    private static String notAMember(String nodeId, ClusterView view) {
        return "There is no member " + nodeId + " now. "
                + Phrases.existing(
                        "member", view.members().stream().map(Node::id).toList());
    }

    /** Refuses a command while an earlier promotion or demotion is in progress. */
    private static Optional<String> checkInProgress(ClusterView view, OperatorCommands commands, Instant now) {
        return commands.actions().stream()
                .filter(action -> action.result() == CommandResult.UNDER_WAY && action.kind() != CommandKind.DRAIN)
                .filter(action -> Duration.between(action.at(), now).abs().compareTo(ABANDONED_AFTER) < 0)
                .filter(action -> action.kind() != CommandKind.PROMOTE
                        || view.member(action.node()).isPresent())
                .findFirst()
                .map(action -> "The " + action.kind().name().toLowerCase(Locale.ROOT) + " command for " + action.node()
                        + " by " + action.by() + " is in progress. Wait until that command has finished.");
    }

    /** Returns the operator commands with the given command applied. */
    OperatorCommands apply(
            Command command, ClusterView view, OperatorCommands commands, OperatorAction action, Instant now) {
        OperatorCommands next = commands.with(action);
        OperatorCommands.Appointment before = commands.appointment();
        String previous = before == null ? null : before.nodeId();
        Node node = view.member(command.node()).orElse(null);
        // Without an incarnation, the appointment survives a restart of the node.
        @Nullable String incarnation = operatorChoosesMaster || node == null ? null : node.incarnation();
        return switch (command.kind()) {
            case PROMOTE ->
                next.withAppointment(new OperatorCommands.Appointment(
                        command.node(), incarnation, null, null, action.id(), previous, now, command.by()));
            case DEMOTE ->
                next.withAppointment(new OperatorCommands.Appointment(
                        null, null, command.node(), incarnation, action.id(), previous, now, command.by()));
            case DRAIN ->
                next.withDrained(command.node(), new OperatorCommands.DrainCommand(now, command.by(), command.why()));
            case RESUME -> next.withoutDrained(command.node());
            case DISMISS -> next.withDismissed(command.node());
        };
    }

    /** Returns whether storing the command is sufficient, because the master does not have to change. */
    boolean takesEffectImmediately(Command command, ClusterView view) {
        Master master = view.master();
        boolean targetsMaster = master != null && master.nodeId().equals(command.node());
        return switch (command.kind()) {
            case RESUME, DISMISS -> true;
            case DRAIN -> !targetsMaster;
            case DEMOTE -> operatorChoosesMaster && !targetsMaster;
            case PROMOTE -> targetsMaster;
        };
    }
}

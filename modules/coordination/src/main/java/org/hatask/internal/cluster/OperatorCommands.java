package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The operator commands that are in force, and the recent command history. A promotion or demotion stays in force as an
 * {@link Appointment}, and a drain as a {@link DrainCommand}. The coordination store holds them in one record, which is updated by
 * compare-and-set on the version. Immutable.
 *
 * @param appointment the latest promotion or demotion, or null if there is none
 * @param drained the drained nodes, by node id
 * @param actions the recent commands, oldest first, including refused commands
 * @param version the version of the record, which increases with every change
 * @param absentSince since when each node that a command still names is not a member, on the store's clock and by node id
 * @param sectionCommands the recent commands that are not for nodes, oldest first
 */
public record OperatorCommands(
        @Nullable Appointment appointment,
        Map<String, DrainCommand> drained,
        List<OperatorAction> actions,
        int version,
        Map<String, Instant> absentSince,
        List<SectionCommand> sectionCommands) {

    /** How many accepted commands are kept. */
    public static final int MAX_ACTIONS = 50;

    /** How many refused commands are kept. The limit is separate, so that refused commands cannot displace accepted commands. */
    public static final int MAX_REFUSED = 20;

    /** The value in {@link #absentSince} for a node that an operator has dismissed. */
    public static final Instant DISMISSED = Instant.EPOCH;

    /** The content before the first command. */
    public static final OperatorCommands NONE = new OperatorCommands(null, Map.of(), List.of(), 0, Map.of(), List.of());

    public OperatorCommands {
        drained = Map.copyOf(drained);
        actions = newest(actions);
        absentSince =
                Map.copyOf(Objects.requireNonNullElse(absentSince, Map.of())); // A stored record may lack the field.
        sectionCommands = List.copyOf(Objects.requireNonNullElse(sectionCommands, List.of()));
    }

    private static List<OperatorAction> newest(List<OperatorAction> all) {
        Deque<OperatorAction> kept = new ArrayDeque<>();
        int accepted = 0;
        int refused = 0;
        for (int i = all.size() - 1; i >= 0; i--) {
            OperatorAction action = all.get(i);
            if (action.result() == OperatorAction.CommandResult.REFUSED
                    ? ++refused <= MAX_REFUSED
                    : ++accepted <= MAX_ACTIONS) {
                kept.addFirst(action);
            }
        }
        return List.copyOf(kept);
    }

    /**
     * The effect of the latest promotion or demotion. A promotion sets {@code nodeId}, and a demotion sets {@code demoted} instead. The
     * appointed node is the node that an operator has chosen as master. A node can fail to become master if its {@code @MasterOnly} beans do not
     * start.
     *
     * @param nodeId the node that should be master; null after a demotion
     * @param incarnation the appointed process. If masters are elected, the appointment ends with that process. Null if only operators
     *     choose the master, because the appointment then applies to every incarnation of the node
     * @param demoted the id of the node that should not be master while another node can lead, or null
     * @param demotedIncarnation the demoted process, or null
     * @param actionId the id of the command, or null if a node wrote the appointment without a command
     * @param previous the previously appointed node, or null
     * @param at the time on the writing node's clock; for display only
     * @param by the operator's name, or a description of the automatic appointment
     * @param failedIncarnation the appointed process that could not start its duties, or null
     * @param problem why that process failed, or null
     */
    public record Appointment(
            @Nullable String nodeId,
            @Nullable String incarnation,
            @Nullable String demoted,
            @Nullable String demotedIncarnation,
            @Nullable String actionId,
            @Nullable String previous,
            Instant at,
            String by,
            @Nullable String failedIncarnation,
            @Nullable String problem) {

        public Appointment(
                @Nullable String nodeId,
                @Nullable String incarnation,
                @Nullable String demoted,
                @Nullable String demotedIncarnation,
                @Nullable String actionId,
                @Nullable String previous,
                Instant at,
                String by) {
            this(nodeId, incarnation, demoted, demotedIncarnation, actionId, previous, at, by, null, null);
        }

        /** Returns this appointment, marked as failed on the given process. */
        public Appointment withFailure(Node node, String why) {
            return new Appointment(
                    nodeId,
                    incarnation,
                    demoted,
                    demotedIncarnation,
                    actionId,
                    previous,
                    at,
                    by,
                    node.incarnation(),
                    why);
        }

        public Appointment withoutFailure() {
            return new Appointment(nodeId, incarnation, demoted, demotedIncarnation, actionId, previous, at, by);
        }

        /** Returns the operator's name, or null if a node wrote the appointment without a command. */
        public @Nullable String operator() {
            return actionId == null ? null : by;
        }

        /** Describes this appointment as the cause of a hand-over, such as "alice promoted n2". */
        public String describe() {
            if (nodeId == null) {
                return by + " demoted " + demoted;
            }
            return operator() == null ? nodeId + " was appointed automatically" : by + " promoted " + nodeId;
        }

        /** Returns whether the given process has failed to start its duties under this appointment. */
        public boolean hasFailedOn(Node node) {
            return node.incarnation().equals(failedIncarnation);
        }

        /** Returns whether {@code node} is the appointed node. */
        public boolean appoints(Node node) {
            return node.id().equals(nodeId) && (incarnation == null || incarnation.equals(node.incarnation()));
        }

        /** Returns whether {@code node} is the demoted process. */
        public boolean demotes(Node node) {
            return node.id().equals(demoted) && node.incarnation().equals(demotedIncarnation);
        }
    }

    /**
     * The drain of one node.
     *
     * @param at the time on the writing node's clock; for display only
     * @param by the operator's name
     * @param why the operator's reason, or null
     */
    public record DrainCommand(
            Instant at, String by, @Nullable String why) {}

    public boolean isDrained(String nodeId) {
        return drained.containsKey(nodeId);
    }

    public Optional<OperatorAction> action(String id) {
        return actions.stream().filter(action -> action.id().equals(id)).findFirst();
    }

    public OperatorCommands withAppointment(@Nullable Appointment newAppointment) {
        return new OperatorCommands(newAppointment, drained, actions, version, absentSince, sectionCommands);
    }

    public OperatorCommands withDrained(String nodeId, DrainCommand drain) {
        Map<String, DrainCommand> newDrained = new HashMap<>(drained);
        newDrained.put(nodeId, drain);
        return new OperatorCommands(appointment, newDrained, actions, version, absentSince, sectionCommands);
    }

    public OperatorCommands withoutDrained(String nodeId) {
        Map<String, DrainCommand> remainingDrained = new HashMap<>(drained);
        remainingDrained.remove(nodeId);
        return new OperatorCommands(appointment, remainingDrained, actions, version, absentSince, sectionCommands);
    }

    public OperatorCommands withAbsentSince(Map<String, Instant> newAbsentSince) {
        return new OperatorCommands(appointment, drained, actions, version, newAbsentSince, sectionCommands);
    }

    /** Removes the node's drain, and marks the node as dismissed, so that the master removes the remaining commands. */
    public OperatorCommands withDismissed(String nodeId) {
        Map<String, Instant> newAbsentSince = new HashMap<>(absentSince);
        newAbsentSince.put(nodeId, DISMISSED);
        return withoutDrained(nodeId).withAbsentSince(newAbsentSince);
    }

    public OperatorCommands withVersion(int newVersion) {
        return new OperatorCommands(appointment, drained, actions, newVersion, absentSince, sectionCommands);
    }

    /** Returns a copy that contains the command. A command with the same id is replaced. */
    public OperatorCommands with(OperatorAction action) {
        List<OperatorAction> all = new ArrayList<>(actions);
        all.replaceAll(known -> known.id().equals(action.id()) ? action : known);
        if (!all.contains(action)) {
            all.add(action);
        }
        return new OperatorCommands(appointment, drained, all, version, absentSince, sectionCommands);
    }

    public OperatorCommands with(SectionCommand command) {
        return new OperatorCommands(
                appointment, drained, actions, version, absentSince, command.addTo(sectionCommands));
    }

    /** Returns all recent commands, oldest first. */
    public List<HistoryEntry> history() {
        return Stream.<HistoryEntry>concat(actions.stream(), sectionCommands.stream())
                .sorted(Comparator.comparing(HistoryEntry::at))
                .toList();
    }

    /** Returns a copy in which {@code update} was applied to every command that is still in progress. */
    public OperatorCommands updateUnderWay(UnaryOperator<OperatorAction> update) {
        OperatorCommands next = this;
        for (OperatorAction action : actions) {
            if (action.result() == OperatorAction.CommandResult.UNDER_WAY) {
                next = next.with(update.apply(action));
            }
        }
        return next;
    }

    /** Returns whether there is no appointment and no drained node. */
    public boolean hasNoEffect() {
        return appointment == null && drained.isEmpty();
    }

    /** Returns whether both have the same appointment and the same drained nodes, regardless of the command history. */
    public boolean hasSameEffectAs(OperatorCommands other) {
        return Objects.equals(appointment, other.appointment) && drained.equals(other.drained);
    }
}

package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What operators have decided, as it stands in one record of the coordination service: whoever changes it names the version
 * he has seen. Immutable.
 *
 * @param appointment who shall be master, or null while no operator and, where the operator decides alone, no first node has
 *     said so
 * @param drained nodes taken out of dispatch and mastership, by id
 * @param actions the last commands, oldest first, refused ones included
 * @param version of the record; grows with every change
 */
public record OperatorCommands(
        @Nullable Appointment appointment,
        Map<String, DrainCommand> drained,
        List<OperatorAction> actions,
        int version) {

    /** How many accepted commands are kept. */
    public static final int MAX_ACTIONS = 50;

    /** How many refused commands are kept. They have their own limit, so that they cannot displace accepted commands. */
    public static final int MAX_REFUSED = 20;

    /** Nothing has been ordered. */
    public static final OperatorCommands NONE = new OperatorCommands(null, Map.of(), List.of(), 0);

    public OperatorCommands {
        drained = Map.copyOf(drained);
        actions = newest(actions);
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
     * @param nodeId who shall be master; null when somebody shall not be it and that is all
     * @param incarnation the process that was appointed, with whose end the appointment ends where masters are elected; null
     *     where the operator alone decides, as it then holds for whoever comes under that id
     * @param demoted who shall not be master while another can be, or null
     * @param demotedIncarnation the process that was demoted
     * @param actionId the command that said so, or null where the first node said it itself
     * @param previous who was appointed before, or null
     * @param at when, by the clock of the node that wrote it; for display only
     * @param by who said so
     * @param failedIncarnation the process that was appointed and could not take it up, or null
     * @param problem why it could not, or null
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

        /** The same, which this process could not take up. */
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

        /** Whether this process has tried to take it up and could not. */
        public boolean hasFailedOn(Node node) {
            return node.incarnation().equals(failedIncarnation);
        }

        /** Whether {@code node} is the one that was appointed. */
        public boolean appoints(Node node) {
            return node.id().equals(nodeId) && (incarnation == null || incarnation.equals(node.incarnation()));
        }

        /** Whether {@code node} is the one that was demoted. */
        public boolean demotes(Node node) {
            return node.id().equals(demoted) && node.incarnation().equals(demotedIncarnation);
        }
    }

    /**
     * @param at when, by the clock of the node that wrote it; for display only
     * @param by who ordered it
     * @param why his reason, or null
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
        return new OperatorCommands(newAppointment, drained, actions, version);
    }

    public OperatorCommands withDrained(String nodeId, DrainCommand drain) {
        Map<String, DrainCommand> more = new HashMap<>(drained);
        more.put(nodeId, drain);
        return new OperatorCommands(appointment, more, actions, version);
    }

    public OperatorCommands withoutDrained(String nodeId) {
        Map<String, DrainCommand> fewer = new HashMap<>(drained);
        fewer.remove(nodeId);
        return new OperatorCommands(appointment, fewer, actions, version);
    }

    public OperatorCommands withVersion(int newVersion) {
        return new OperatorCommands(appointment, drained, actions, newVersion);
    }

    /** With the command added or, where it is known by its id, replaced. */
    public OperatorCommands with(OperatorAction action) {
        List<OperatorAction> all = new ArrayList<>(actions);
        all.replaceAll(known -> known.id().equals(action.id()) ? action : known);
        if (!all.contains(action)) {
            all.add(action);
        }
        return new OperatorCommands(appointment, drained, all, version);
    }

    /** Returns a copy in which {@code update} was applied to every command that is still under way. */
    public OperatorCommands updateUnderWay(UnaryOperator<OperatorAction> update) {
        OperatorCommands next = this;
        for (OperatorAction action : actions) {
            if (action.result() == OperatorAction.CommandResult.UNDER_WAY) {
                next = next.with(update.apply(action));
            }
        }
        return next;
    }

    /** Whether nothing is in force. */
    public boolean hasNoEffect() {
        return appointment == null && drained.isEmpty();
    }

    /** Whether the same is in force as in {@code other}, whatever was said meanwhile. */
    public boolean hasSameEffectAs(OperatorCommands other) {
        return Objects.equals(appointment, other.appointment) && drained.equals(other.drained);
    }
}

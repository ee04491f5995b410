package org.hatask.internal.actuator.report;

import java.util.List;
import java.util.Objects;
import java.util.function.IntSupplier;
import org.hatask.Role;
import org.hatask.internal.actuator.report.HaReport.RemainingWork;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands.DrainCommand;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.node.Engine;
import org.jspecify.annotations.Nullable;

/**
 * What a node that an operator has drained reports about itself, as a part of its {@link NodeStatistics}. The reasons for the rule are in
 * {@code docs/development/decisions/health.md}.
 *
 * @param drainMillis the time of the drain command, which tells it from an earlier one
 * @param safeToStop whether nothing remains. The drained node decides that, because a newer version may count further kinds of work
 */
public record DrainProgress(long drainMillis, boolean safeToStop, RemainingWork remaining) {

    public DrainProgress {
        Objects.requireNonNull(remaining);
    }

    /**
     * Returns the progress of this node, or null if it has not read a drain command. Each fact is read before those that it can cause: a
     * mastership lets the node claim tasks, and a claim leads to an attempt. So work that moves on meanwhile is still counted.
     *
     * @param claims counts the stored tasks that this node holds
     */
    public static @Nullable DrainProgress of(Engine engine, IntSupplier claims) {
        ClusterView view = engine.cluster().state().view();
        Node self = view.self();
        DrainCommand drain = view.commands().drained().get(self.id());
        if (drain == null) {
            return null;
        }
        boolean master =
                view.isMaster(self) || engine.cluster().election().mastership().isHeld();
        long partitions = view.assignment().groups().values().stream()
                .flatMap(List::stream)
                .filter(partition -> is(partition.master(), self) || is(partition.next(), self))
                .count();
        long components = engine.components().statuses().stream()
                .filter(component -> component.state() != ComponentState.STANDBY)
                .count();
        int claimed = claims.getAsInt();
        int tasks = 0;
        for (Attempt attempt : engine.executor().attempts().unfinished()) {
            tasks += attempt.task().placement().role() == Role.ALL ? 0 : attempt.tasks();
            claimed -= attempt.task().isStored() ? attempt.tasks() : 0;
        }
        var remaining = new RemainingWork(
                tasks + Math.max(0, claimed), engine.dispatcher().callsBeforeDrain(), master, partitions, components);
        return new DrainProgress(drain.at().toEpochMilli(), remaining.equals(RemainingWork.NONE), remaining);
    }

    private static boolean is(Assignment.@Nullable Leader leader, Node node) {
        return leader != null && leader.is(node);
    }

    /** Returns whether the view of another node confirms this report: it has the same drain, and no mastership of a node that is safe. */
    boolean agreesWith(ClusterView view, Node node) {
        DrainCommand drain = view.commands().drained().get(node.id());
        return drain != null
                && drain.at().toEpochMilli() == drainMillis
                && !(safeToStop && holdsMastership(view, node));
    }

    private static boolean holdsMastership(ClusterView view, Node node) {
        return view.isMaster(node) || view.assignment().leaders().stream().anyMatch(leader -> leader.is(node));
    }
}

package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import org.hatask.Role;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.jspecify.annotations.Nullable;

/**
 * Meters for the cluster as this node sees it: the master, the master's lease (its time-limited right to act as
 * master), the members, and the connection to the coordination store. Thread-safe.
 */
public final class ClusterMeters implements MeterBinder, ClusterListener {

    private final ClusterState cluster;
    private final MasterElection election;
    private final Coordination coordination;
    private final Clock clock;
    private final LongAdder masterChanges = new LongAdder();
    private final List<Timer> masterAbsenceTimers = new CopyOnWriteArrayList<>();

    /** The state of this node, including the time outside the cluster. */
    private enum LocalNodeState {
        /** The node is not a member, either not yet or no longer. */
        JOINING,
        UP,
        DRAINING,
        DRAINED;

        static LocalNodeState of(ClusterView view) {
            return view.isJoined() ? valueOf(view.self().state().name()) : JOINING;
        }
    }

    public ClusterMeters(ClusterState cluster, MasterElection election, Coordination coordination, Clock clock) {
        this.cluster = cluster;
        this.election = election;
        this.coordination = coordination;
        this.clock = clock;
    }

    @Override
    public void viewChanged(ClusterView before, ClusterView after) {
        // Epoch 0 means that this node has seen no master yet. The first master does not count as a change.
        if (after.master() == null || before.lastEpoch() == 0) {
            return;
        }
        if (after.lastEpoch() != before.lastEpoch()) {
            masterChanges.increment();
        }
        Instant since = before.masterlessSince();
        if (before.master() == null && since != null) {
            Duration absence = Duration.between(since, clock.instant());
            masterAbsenceTimers.forEach(timer -> timer.record(absence));
        }
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        Meters<ClusterMeters> meters = new Meters<>(registry, this);
        bindMasterMeters(meters);
        meters.gauges(
                "ha.node.role",
                "1 for the current role of this node; master only while its lease is valid",
                "role",
                new Role[] {Role.MASTER, Role.WORKER},
                (source, role) -> Meters.oneIf(role == source.role()));
        meters.gauges(
                "ha.node.state",
                "1 for the current state of this node",
                "state",
                LocalNodeState.values(),
                (source, state) -> Meters.oneIf(LocalNodeState.of(source.cluster.view()) == state));
        meters.gauges(
                "ha.cluster.members",
                "Members of the cluster by state",
                "state",
                NodeState.values(),
                ClusterMeters::members);
        meters.gauges(
                "ha.coordination.state",
                "1 for the current state of the connection to the coordination store",
                "state",
                Coordination.Connectivity.values(),
                (source, state) -> Meters.oneIf(source.coordination.status().state() == state));
    }

    private Role role() {
        return election.mastership().isHeld() ? Role.MASTER : Role.WORKER;
    }

    private void bindMasterMeters(Meters<ClusterMeters> meters) {
        meters.gauge(
                "ha.cluster.epoch",
                "Epoch of the last known master; 0 before the first",
                source -> source.cluster.view().lastEpoch());
        meters.counter(
                "ha.cluster.master.changes",
                "Changes of master that this node has seen",
                source -> source.masterChanges.doubleValue());
        meters.seconds(
                "ha.cluster.master.absent",
                "Duration of the current period without a master; 0 while there is a master, NaN while disconnected",
                source -> seconds(source.currentAbsence()));
        meters.seconds(
                "ha.cluster.master.gap",
                "Time between the former master's last heartbeat and the promotion, in the last change of master",
                source -> seconds(source.lastGap()));
        masterAbsenceTimers.add(Timer.builder("ha.cluster.master.absences")
                .description("Completed periods without a master")
                .register(meters.registry()));
        meters.seconds(
                "ha.lease.left", "Remaining time of this node's master lease", source -> seconds(source.leaseLeft()));
    }

    private static double seconds(@Nullable Duration duration) {
        return duration == null ? Double.NaN : duration.toNanos() / 1e9;
    }

    private @Nullable Duration leaseLeft() {
        return role() == Role.MASTER ? election.mastership().leaseRemaining() : null;
    }

    private @Nullable Duration currentAbsence() {
        // A disconnected node keeps its last view, whose master may have lost its lease since.
        if (coordination.status().state() != Coordination.Connectivity.CONNECTED) {
            return null;
        }
        Instant since = cluster.view().masterlessSince();
        return since == null ? Duration.ZERO : Duration.between(since, clock.instant());
    }

    private @Nullable Duration lastGap() {
        List<MasterChange> history = election.history();
        return history.isEmpty() ? null : history.get(history.size() - 1).gap();
    }

    private long members(NodeState state) {
        return cluster.view().members().stream()
                .map(Node::state)
                .filter(state::equals)
                .count();
    }
}

package org.hatask.internal.coordination.election;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.commands.OperatorCommandsWatch;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.SingleFlight;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The election strategy in which only operators choose the master. Only the node that an operator has promoted, the appointed node, may
 * become master, also after a restart. If there has never been an appointment, the first node that may be master appoints itself. This
 * strategy ignores the node's marks, because no other node would take over. For the same reason, an appointed node that cannot start
 * its duties tries again after growing pauses.
 */
final class AssignedCandidacy implements Candidacy {

    private static final Logger log = LoggerFactory.getLogger(AssignedCandidacy.class);

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

    private final CoordinationStore store;
    private final ClusterState state;
    private final SingleFlight appointWrite;
    private boolean candidate;

    /** The version of the operator commands on which the latest attempt to become master depends; -1 before the first attempt. */
    private int guardedVersion = -1;

    /** The version for which the last attempt failed, because the store has a newer one. Reset by {@link #check()}. */
    private int staleVersion = -1;

    private @Nullable FailedStart lastFailure;

    /** An epoch in which this node could not start its duties. The pause only applies to the appointment of that time. */
    private record FailedStart(Instant appointedAt, long epoch, long nanos, Duration pause) {}

    AssignedCandidacy(CoordinationStore store, ClusterState state) {
        this.store = store;
        this.appointWrite = new SingleFlight(store.loop());
        this.state = state;
    }

    @Override
    public void enterElection() {
        if (candidate) {
            // A candidate enters again when the store has rejected its conditions, so the cached commands are stale.
            staleVersion = guardedVersion;
        }
        candidate = true;
    }

    @Override
    public boolean isCandidate() {
        return candidate;
    }

    @Override
    public ElectionDecision evaluate(boolean isMaster) {
        ClusterView view = state.view();
        Node self = view.self();
        OperatorCommands commands = view.commands();
        OperatorCommands.Appointment appointment = commands.appointment();
        Optional<String> idConflict = Eligibility.findIdConflict(view);
        if (appointment == null) {
            if (candidate && view.isJoined() && self.mayBecomeMaster()) {
                appointSelf(commands, self);
            }
        } else if (!appointment.appoints(self) || !self.mayBecomeMaster() || idConflict.isPresent()) {
            return new StepDown(idConflict.orElseGet(() -> handOverCause(appointment, commands, self)));
        } else if (candidate && commands.version() != staleVersion && !isPausing(appointment)) {
            guardedVersion = commands.version();
            List<StoreWrite> guards = List.of(StoreWrite.check(store.paths().assigned(), commands.version()));
            return new Lead(new MastershipConditions(guards, List.of(), List.of(), null));
        }
        return ElectionDecision.WAIT;
    }

    private boolean isPausing(OperatorCommands.Appointment appointment) {
        FailedStart failure = lastFailure;
        return failure != null
                && failure.appointedAt().equals(appointment.at())
                && store.loop().nanoTime() - failure.nanos() < failure.pause().toNanos();
    }

    private static String handOverCause(
            OperatorCommands.Appointment appointment, OperatorCommands commands, Node self) {
        OperatorCommands.DrainCommand drain = commands.drained().get(self.id());
        if (appointment.appoints(self)) {
            return drain == null ? self.id() + " began to shut down" : drain.by() + " drained " + self.id();
        }
        return appointment.describe();
    }

    private void appointSelf(OperatorCommands commands, Node self) {
        StoreSession session = store.session();
        if (session == null) {
            return;
        }
        OperatorCommands.Appointment ownAppointment = new OperatorCommands.Appointment(
                self.id(), null, null, null, null, null, store.loop().now(), "first node");
        StoreWrite write =
                OperatorCommandsWatch.write(store.paths().assigned(), commands.withAppointment(ownAppointment));
        appointWrite.run(() -> session.write(List.of(write)), response -> {
            if (response.isDone()) {
                log.info("[{}] No master was ever appointed; node {} appoints itself", store.cluster(), self.id());
            }
        });
    }

    @Override
    public List<StoreWrite> guards() {
        return List.of();
    }

    @Override
    public void withdraw() {
        candidate = false;
    }

    @Override
    public void check() {
        staleVersion = -1;
    }

    /** Returns true, because an operator may promote any node. */
    @Override
    public boolean mayLeadSoon() {
        return true;
    }

    /** Starts a pause, which doubles as long as the start fails in one epoch after the other. */
    @Override
    public void onPromotionFailed(long epoch) {
        OperatorCommands.Appointment appointment = state.view().commands().appointment();
        if (appointment == null || !appointment.appoints(state.view().self())) {
            return;
        }
        Duration pause = lastFailure != null && lastFailure.epoch() == epoch - 1
                ? Durations.min(lastFailure.pause().multipliedBy(2), MAX_PAUSE)
                : FIRST_PAUSE;
        lastFailure = new FailedStart(appointment.at(), epoch, store.loop().nanoTime(), pause);
        log.info(
                "[{}] Node {} tries to become master again in {}, if it is still appointed then",
                store.cluster(),
                appointment.nodeId(),
                Durations.format(pause));
    }
}

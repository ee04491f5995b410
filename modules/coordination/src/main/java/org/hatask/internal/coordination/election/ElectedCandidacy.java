package org.hatask.internal.coordination.election;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.commands.OperatorCommandsWatch;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.SingleFlight;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base of the strategies that elect a master among the candidates, which are the nodes that take part in the election. Operator
 * commands take precedence over the strategy: a node that must not be master, such as a drained node, leaves the election. If an operator
 * has promoted (appointed) another node, this node stays a candidate but does not become master. See {@link Eligibility}.
 */
abstract class ElectedCandidacy implements Candidacy {

    private static final Logger log = LoggerFactory.getLogger(ElectedCandidacy.class);
    /** An appointment stops binding other nodes when the cluster has had no master for this many session timeouts. */
    private static final int APPOINTMENT_TIMEOUT_IN_SESSIONS = 2;

    final CoordinationStore store;
    final ClusterState state;
    private final SingleFlight cancelWrite;

    /** The newest appointment. */
    private OperatorCommands.@Nullable Appointment appointment;

    /** When this node first read the newest appointment. */
    private Instant appointedSince;

    /**
     * Whether the appointment has left the cluster without a master for too long. Stays set, so that no master hands over for the same
     * appointment again.
     */
    private boolean appointmentExpired;

    ElectedCandidacy(CoordinationStore store, ClusterState state) {
        this.store = store;
        this.cancelWrite = new SingleFlight(store.loop());
        this.state = state;
        this.appointedSince = store.loop().now();
    }

    private Eligibility eligibility() {
        ClusterView view = state.view();
        Instant now = store.loop().now();
        if (!Objects.equals(appointment, view.commands().appointment())) {
            appointment = view.commands().appointment();
            appointedSince = now;
            appointmentExpired = false;
        }
        Instant masterless = view.masterlessSince();
        if (masterless != null) {
            Instant waitingSince = masterless.isAfter(appointedSince) ? masterless : appointedSince;
            Duration timeout = store.sessionTimeout().multipliedBy(APPOINTMENT_TIMEOUT_IN_SESSIONS);
            appointmentExpired |= waitingSince.plus(timeout).isBefore(now);
        }
        return Eligibility.of(view, appointmentExpired);
    }

    @Override
    public final void enterElection() {
        withdraw();
        switch (eligibility().status()) {
            case APPOINTED, ELECTABLE, DEFERS -> enter();
            case PREFERS_OTHERS, BARRED, NOT_A_MEMBER -> {}
        }
    }

    @Override
    public final boolean mayLeadSoon() {
        return eligibility().status() == Eligibility.EligibilityStatus.APPOINTED || isInFront();
    }

    /** Returns whether fewer than {@code CandidateQueue.FRONT_SIZE} known candidates would lead before this node. */
    abstract boolean isInFront();

    /** Enters the election behind all other candidates. */
    abstract void enter();

    @Override
    public final ElectionDecision evaluate(boolean isMaster) {
        Eligibility eligibility = eligibility();
        return switch (eligibility.status()) {
            case APPOINTED, ELECTABLE -> {
                enterIfMissing();
                yield decide(eligibility.status() == Eligibility.EligibilityStatus.APPOINTED);
            }
            case DEFERS -> {
                enterIfMissing();
                yield new StepDown(eligibility.cause());
            }
            case PREFERS_OTHERS -> {
                cancelOwnAppointment(eligibility.cause());
                yield stepDown(isMaster, eligibility.cause());
            }
            case BARRED -> stepDown(isMaster, eligibility.cause());
            case NOT_A_MEMBER -> isCandidate() ? decide(false) : ElectionDecision.WAIT;
        };
    }

    /** Leaves the election, unless this node is master. A master keeps its candidate record until the hand-over has finished. */
    private ElectionDecision stepDown(boolean isMaster, String cause) {
        if (!isMaster && isCandidate()) {
            withdraw();
        }
        return new StepDown(cause);
    }

    /**
     * Cancels an appointment of this node, so that the strategy decides again. Otherwise the other nodes would wait for an appointed node
     * that prefers not to lead.
     */
    private void cancelOwnAppointment(String cause) {
        Node self = state.view().self();
        OperatorCommands commands = state.view().commands();
        OperatorCommands.Appointment currentAppointment = commands.appointment();
        StoreSession session = store.session();
        if (session == null || currentAppointment == null || !currentAppointment.appoints(self)) {
            return;
        }
        String message = "Node " + self.id() + " does not lead while another node can: " + cause + ".";
        OperatorCommands next = commands.withAppointment(null)
                .updateUnderWay(action -> action.id().equals(currentAppointment.actionId())
                        ? action.withResult(
                                CommandResult.FAILED, message, store.loop().now())
                        : action);
        StoreWrite write = OperatorCommandsWatch.write(store.paths().assigned(), next);
        cancelWrite.run(() -> session.write(List.of(write)), response -> {
            if (response.isDone()) {
                log.info(
                        "[{}] The promotion of node {} by {} is cancelled: {}",
                        store.cluster(),
                        self.id(),
                        currentAppointment.by(),
                        cause);
            }
        });
    }

    private void enterIfMissing() {
        if (!isCandidate()) {
            enter();
        }
    }

    /**
     * Applies the strategy.
     *
     * @param appointed whether an operator has appointed this node, which overrides its position among the candidates
     */
    abstract ElectionDecision decide(boolean appointed);
}

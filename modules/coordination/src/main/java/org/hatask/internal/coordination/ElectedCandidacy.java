package org.hatask.internal.coordination;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction.Result;
import org.hatask.internal.cluster.Orders;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base of the strategies that elect a master. Operator commands take precedence over the strategy: a barred node leaves the election,
 * and a node that defers to an appointed node stays a candidate for later.
 */
abstract class ElectedCandidacy implements Candidacy {

    private static final Logger log = LoggerFactory.getLogger(ElectedCandidacy.class);
    private static final int PATIENCE_IN_SESSIONS = 2;

    final Store store;
    final ClusterState state;
    private final SingleFlight cancelWrite;
    private @Nullable String standingAside;

    /** The newest appointment, and when this node first saw it. */
    private Orders.@Nullable Appointment appointment;

    private Instant appointedSince;

    /** Whether the appointment has left the cluster without a master for too long. Stays set, so that no master hands over for it again. */
    private boolean appointmentExpired;

    ElectedCandidacy(Store store, ClusterState state) {
        this.store = store;
        this.cancelWrite = new SingleFlight(store.loop());
        this.state = state;
        this.appointedSince = store.loop().now();
    }

    private Standing standing() {
        ClusterView view = state.view();
        Instant now = store.loop().now();
        if (!Objects.equals(appointment, view.orders().appointment())) {
            appointment = view.orders().appointment();
            appointedSince = now;
            appointmentExpired = false;
        }
        Instant masterless = view.masterlessSince();
        if (masterless != null) {
            Instant waiting = masterless.isAfter(appointedSince) ? masterless : appointedSince;
            Duration patience = store.sessionTimeout().multipliedBy(PATIENCE_IN_SESSIONS);
            appointmentExpired |= waiting.plus(patience).isBefore(now);
        }
        return Standing.of(view, standingAside, appointmentExpired);
    }

    @Override
    public final void stand() {
        withdraw();
        switch (standing().meaning()) {
            case APPOINTED, ELECTABLE, DEFERS -> enter();
            case STANDS_ASIDE, BARRED, NO_MEMBER -> {}
        }
    }

    @Override
    public final boolean mayLeadSoon() {
        return standing().meaning() == Standing.Meaning.APPOINTED || isInFront();
    }

    /** Returns whether fewer than {@link CandidateQueue#FRONT} known candidates would lead before this node. */
    abstract boolean isInFront();

    /** Enters the election behind all other candidates. */
    abstract void enter();

    @Override
    public final Decision evaluate(boolean isMaster) {
        Standing standing = standing();
        return switch (standing.meaning()) {
            case APPOINTED, ELECTABLE -> {
                enterIfMissing();
                yield decide(standing.meaning() == Standing.Meaning.APPOINTED);
            }
            case DEFERS -> {
                enterIfMissing();
                yield new HandOver(standing.because());
            }
            case STANDS_ASIDE -> {
                cancelOwnAppointment(standing.because());
                yield stepDown(isMaster, standing.because());
            }
            case BARRED -> stepDown(isMaster, standing.because());
            case NO_MEMBER -> isStanding() ? decide(false) : Decision.WAIT;
        };
    }

    /** A master keeps its candidate record until the hand-over has finished. */
    private Decision stepDown(boolean isMaster, String cause) {
        if (!isMaster && isStanding()) {
            withdraw();
        }
        return new HandOver(cause);
    }

    /** Lets the strategy decide again. Otherwise the other nodes would wait for an appointed node that stands aside. */
    private void cancelOwnAppointment(String cause) {
        Node self = state.view().self();
        Orders orders = state.view().orders();
        Orders.Appointment own = orders.appointment();
        StoreSession session = store.session();
        if (session == null || own == null || !own.appoints(self)) {
            return;
        }
        String message = "Node " + self.id() + " does not lead while another node can: " + cause;
        Orders next = orders.withAppointment(null)
                .updateUnderWay(action -> action.id().equals(own.actionId())
                        ? action.ended(Result.FAILED, message, store.loop().now())
                        : action);
        Write write = OrdersWatch.write(store.paths().assigned(), next);
        cancelWrite.run(() -> session.write(List.of(write)), answer -> {
            if (answer.isDone()) {
                log.info(
                        "[{}] The promotion of node {} by {} is cancelled: {}",
                        store.cluster(),
                        self.id(),
                        own.by(),
                        cause);
            }
        });
    }

    private void enterIfMissing() {
        if (!isStanding()) {
            enter();
        }
    }

    /**
     * Applies the strategy.
     *
     * @param appointed whether an operator has appointed this node, which overrides its position among the candidates
     */
    abstract Decision decide(boolean appointed);

    @Override
    public final void standAside(@Nullable String reason) {
        standingAside = reason;
    }
}

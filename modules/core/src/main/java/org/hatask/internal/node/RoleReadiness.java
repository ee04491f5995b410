package org.hatask.internal.node;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.execute.pool.CallbackThreads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Keeps web traffic away from a node that should not serve it. The readiness is "refusing traffic" while this node is
 * not a member, is drained by an operator, is rejected for conflicting task declarations, or is a backup in the
 * primary-backup topology. During an outage of the store, the last known members count. Spring Boot marks the
 * application as ready after startup. This class revokes that state when necessary and restores the state afterwards.
 *
 * <p>The lock guards the fields and orders the published changes.
 */
final class RoleReadiness implements ClusterListener {

    private static final Logger log = LoggerFactory.getLogger(RoleReadiness.class);

    private final ConfigurableApplicationContext context;
    private final ClusterState cluster;
    private final BooleanSupplier roleAcceptsTraffic;
    private final ReentrantLock lock = new ReentrantLock();

    /** Publishes the changes, and may be blocked by the application's listeners. */
    private final CallbackThreads publisher = CallbackThreads.serial("ha-readiness-");

    private volatile boolean closed;

    /** Whether the application itself accepts traffic. Cleared without the lock, which a blocked listener may hold. */
    private volatile boolean applicationIsReady;

    private boolean stopping;
    private boolean publishedReady = true;

    /**
     * Creates the listener.
     *
     * @param roleAcceptsTraffic whether the current role of this node accepts traffic
     */
    RoleReadiness(ConfigurableApplicationContext context, ClusterState cluster, BooleanSupplier roleAcceptsTraffic) {
        this.context = context;
        this.cluster = cluster;
        this.roleAcceptsTraffic = roleAcceptsTraffic;
    }

    void close() {
        closed = true;
        publisher.close();
    }

    /**
     * Registers after all listener beans, so that Spring Boot records the ready state before this class revokes the
     * state.
     */
    void listenForStartup() {
        context.addApplicationListener(new ApplicationListener<AvailabilityChangeEvent<ReadinessState>>() {
            @Override
            public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
                if (event.getSource() != RoleReadiness.this && event.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
                    applicationStarted();
                } else if (event.getSource() != RoleReadiness.this) {
                    applicationIsReady = false;
                }
            }
        });
    }

    private void applicationStarted() {
        lock.lock();
        try {
            applicationIsReady = true;
            publishedReady = true;
            publishIfChanged();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void viewChanged(ClusterView before, ClusterView after) {
        update();
    }

    /** Updates the readiness without blocking. */
    void update() {
        // Queued cluster events may still request an update after the shutdown.
        if (!closed) {
            publisher.execute(this::publishOrLog);
        }
    }

    private void publishOrLog() {
        try {
            publishIfChanged();
        } catch (Throwable e) {
            log.error(
                    "A listener for the readiness of this node failed. Fix the listener that the stack trace shows", e);
        }
    }

    /** Publishes the readiness if the state has changed. During a shutdown, Spring Boot controls the readiness. */
    private void publishIfChanged() {
        lock.lock();
        try {
            ClusterView view = cluster.view();
            // DRAINING means that the node is shutting down, and DRAINED that an operator has taken it out of service.
            stopping |= view.self().state() == NodeState.DRAINING;
            boolean shouldBeReady = view.isJoined()
                    && !cluster.isEvicted()
                    && !cluster.isRejected()
                    && view.self().state() != NodeState.DRAINED
                    && roleAcceptsTraffic.getAsBoolean();
            if (applicationIsReady && !stopping && shouldBeReady != publishedReady) {
                publishedReady = shouldBeReady;
                AvailabilityChangeEvent.publish(
                        context,
                        this,
                        shouldBeReady ? ReadinessState.ACCEPTING_TRAFFIC : ReadinessState.REFUSING_TRAFFIC);
            }
        } finally {
            lock.unlock();
        }
    }
}

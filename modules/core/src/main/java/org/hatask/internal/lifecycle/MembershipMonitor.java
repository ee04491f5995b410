package org.hatask.internal.lifecycle;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.link.LinkInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this node is <em>evicted</em>: it has no session with the coordination store, while the heartbeats of another node
 * report a valid master lease. The store is therefore running, and has removed this node. During an outage of the store no master has
 * a lease, so no node counts as evicted.
 *
 * <p>An eviction counts after it has lasted for two session timeouts. By then, the lease of a master has expired in an outage. The
 * coordination thread owns the state.
 */
public final class MembershipMonitor {

    private static final Logger log = LoggerFactory.getLogger(MembershipMonitor.class);
    private static final int CHECKS_PER_SESSION = 4;
    private static final int CHECKS_TO_CONFIRM = 2 * CHECKS_PER_SESSION;

    private final CoordinationStore store;
    private final ClusterState cluster;
    private final Supplier<List<LinkInfo>> links;
    private final Clock clock;
    private final Runnable onEvictionChanged;
    private long checksWhileOthersConnected;

    /** @param onEvictionChanged called when {@link ClusterState#isEvicted()} has changed; must not block */
    public MembershipMonitor(
            CoordinationStore store,
            ClusterState cluster,
            Supplier<List<LinkInfo>> links,
            Clock clock,
            Runnable onEvictionChanged) {
        this.store = store;
        this.cluster = cluster;
        this.links = links;
        this.clock = clock;
        this.onEvictionChanged = onEvictionChanged;
    }

    /** Starts the periodic checks, which end with the store's loop. */
    public void start() {
        store.loop().execute(this::check);
    }

    private void check() {
        Duration interval = store.sessionTimeout().dividedBy(CHECKS_PER_SESSION);
        store.loop().schedule(interval, this::check);
        boolean disconnected = store.session() == null && !cluster.isRejected();
        boolean othersConnected = disconnected && links.get().stream().anyMatch(this::reportsMasterLease);
        checksWhileOthersConnected = othersConnected ? checksWhileOthersConnected + 1 : 0;
        boolean evicted = disconnected && (cluster.isEvicted() || checksWhileOthersConnected > CHECKS_TO_CONFIRM);
        if (evicted != cluster.isEvicted()) {
            if (evicted) {
                log.warn(
                        "[{}] Node {} cannot reach {}, but other nodes can. The node is no longer a member, and is not"
                                + " ready until it joins again. Check the network and the credentials of this node",
                        store.cluster(),
                        cluster.view().self().id(),
                        store.name());
            }
            cluster.setEvicted(evicted);
            onEvictionChanged.run();
        }
    }

    private boolean reportsMasterLease(LinkInfo link) {
        // The link to a master that has failed together with the store keeps its last report until the link times out.
        Instant oldest = clock.instant().minus(store.sessionTimeout());
        // A node reports epoch 0 while it holds no valid master lease.
        return link.report() != null
                && link.report().epoch() != 0
                && link.lastSeen().isAfter(oldest);
    }
}

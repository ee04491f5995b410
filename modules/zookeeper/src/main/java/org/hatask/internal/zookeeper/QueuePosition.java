package org.hatask.internal.zookeeper;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.curator.framework.recipes.locks.StandardLockInternalsDriver;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CandidateQueue;
import org.jspecify.annotations.Nullable;

/**
 * Estimates whether this node is near the front of the election queue, and so may soon become master. Each node that
 * wants to become master has one entry, its <em>candidate</em>, in that queue; see {@link LatchQueue}. The
 * <em>front</em> is the first {@link CandidateQueue#FRONT_SIZE} candidates.
 *
 * <p>New candidates join at the back, so the position only improves, and by at most one for each member that leaves or
 * each change of master. This class counts those changes, and queries ZooKeeper again only when the candidate could
 * have reached the front. A query at every change would make the traffic grow with the square of the number of nodes.
 *
 * <p>Owned by the coordination loop, the single thread that runs the coordination work of a node.
 */
final class QueuePosition {

    private static final String LATCH_PREFIX = "latch-";

    /** The position is also refreshed periodically, because the member list does not show that a candidate has left the queue. */
    private static final int REFRESH_AFTER_SESSION_TIMEOUTS = 60;

    private final ZooKeeperStore store;
    private final ClusterState state;

    private @Nullable String path;
    private List<Node> lastSeenMembers = List.of();
    private long lastSeenEpoch;
    private boolean querying;
    private boolean positionKnown;
    private boolean inFront;
    private long queriedNanos;

    /** A lower bound for the number of candidates ahead of this one. Valid if the position is known and not in front. */
    private int candidatesAhead;

    QueuePosition(ZooKeeperStore store, ClusterState state) {
        this.store = store;
        this.state = state;
    }

    /** Returns whether the candidate may be near the front. Returns true while the position is unknown. */
    boolean isInFront() {
        return !positionKnown || inFront || candidatesAhead < CandidateQueue.FRONT_SIZE;
    }

    /**
     * Updates the estimate, and queries ZooKeeper if necessary. Called periodically.
     *
     * @param ownPath the znode of this node's candidate, or null while there is none
     */
    void check(@Nullable String ownPath) {
        if (ownPath == null || !ownPath.equals(path)) {
            path = ownPath;
            positionKnown = false;
            inFront = false;
        }
        candidatesAhead -= countNewChanges();
        ZooKeeperSession session = store.session();
        if (ownPath == null || session == null || querying || inFront || canSkipQuery()) {
            return;
        }
        querying = true;
        queriedNanos = store.loop().nanoTime();
        store.loop().onCompletion(session.listChildren(store.paths().election(), null), (names, failure) -> {
            querying = false;
            if (names != null && ownPath.equals(path)) {
                positionKnown = true;
                candidatesAhead = countAhead(ownPath, names);
                inFront = candidatesAhead < CandidateQueue.FRONT_SIZE;
            }
        });
    }

    private boolean canSkipQuery() {
        Duration refreshInterval = store.sessionTimeout().multipliedBy(REFRESH_AFTER_SESSION_TIMEOUTS);
        return !isInFront() && store.loop().nanoTime() - queriedNanos < refreshInterval.toNanos();
    }

    /** Returns the number of master changes and departed members since the previous call. */
    private int countNewChanges() {
        ClusterView view = state.view();
        // The epoch increases with every new master.
        int changes = (int) (view.lastEpoch() - lastSeenEpoch);
        lastSeenEpoch = view.lastEpoch();
        if (lastSeenMembers != view.members()) {
            Set<Node> currentMembers = new HashSet<>(view.members());
            changes += (int) lastSeenMembers.stream()
                    .filter(node -> !currentMembers.contains(node))
                    .count();
            lastSeenMembers = view.members();
        }
        return changes;
    }

    private static int countAhead(String path, List<String> names) {
        String ownSequenceNumber = sequenceNumber(path);
        return (int) names.stream()
                .filter(name -> sequenceNumber(name).compareTo(ownSequenceNumber) < 0)
                .count();
    }

    /** Returns the part of a znode name by which the latch sorts its candidates. */
    private static String sequenceNumber(String name) {
        return StandardLockInternalsDriver.standardFixForSorting(name, LATCH_PREFIX);
    }
}

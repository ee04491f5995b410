package org.hatask.internal.zookeeper;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.curator.framework.recipes.locks.StandardLockInternalsDriver;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.CandidateQueue;
import org.jspecify.annotations.Nullable;

/**
 * Whether a candidate stands so far in front of the latch's queue that it may soon lead. New ones stand behind, so its place only
 * gets better, and at most by one with each change of a member or of the master: ZooKeeper is asked again when enough have been seen
 * for it to matter. Were it asked at every change, what it sends would grow with the square of the nodes.
 *
 * <p>Belongs to the loop.
 */
final class QueuePosition {

    private static final String LATCH = "latch-";

    /** A candidate that stands aside is no change that others see. */
    private static final int REFRESH_AFTER_SESSION_TIMEOUTS = 60;

    private final ZooKeeperStore store;
    private final ClusterState state;

    private @Nullable String path;
    private List<Node> members = List.of();
    private long epoch;
    private boolean querying;
    private boolean known;
    private boolean inFront;
    private long queriedNanos;

    /** At least so many are before this one, as long as it is known and not in front. */
    private int ahead;

    QueuePosition(ZooKeeperStore store, ClusterState state) {
        this.store = store;
        this.state = state;
    }

    /** True as well while it is not known. */
    boolean isInFront() {
        return !known || inFront || ahead < CandidateQueue.FRONT_SIZE;
    }

    /**
     * Regularly.
     *
     * @param ownPath the candidate, or null while there is none
     */
    void check(@Nullable String ownPath) {
        if (ownPath == null || !ownPath.equals(path)) {
            path = ownPath;
            known = false;
            inFront = false;
        }
        ahead -= countNewChanges();
        ZooKeeperSession session = store.session();
        if (ownPath == null || session == null || querying || inFront || canSkipQuery()) {
            return;
        }
        querying = true;
        queriedNanos = store.loop().nanoTime();
        session.listChildren(store.paths().election(), null)
                .thenAcceptAsync(
                        names -> {
                            querying = false;
                            if (names != null && ownPath.equals(path)) {
                                known = true;
                                ahead = countAhead(ownPath, names);
                                inFront = ahead < CandidateQueue.FRONT_SIZE;
                            }
                        },
                        store.loop())
                .whenComplete(store.loop()::reportFailure);
    }

    private boolean canSkipQuery() {
        Duration patience = store.settings().sessionTimeout().multipliedBy(REFRESH_AFTER_SESSION_TIMEOUTS);
        return !isInFront() && store.loop().nanoTime() - queriedNanos < patience.toNanos();
    }

    /** How many changes there were since this was asked last. */
    private int countNewChanges() {
        ClusterView view = state.view();
        int changes = (int) (view.lastEpoch() - epoch);
        epoch = view.lastEpoch();
        if (members != view.members()) {
            Set<Node> now = new HashSet<>(view.members());
            changes +=
                    (int) members.stream().filter(node -> !now.contains(node)).count();
            members = view.members();
        }
        return changes;
    }

    private static int countAhead(String path, List<String> names) {
        String own = sequenceNumber(path);
        return (int) names.stream()
                .filter(name -> sequenceNumber(name).compareTo(own) < 0)
                .count();
    }

    /** By which the latch sorts. */
    private static String sequenceNumber(String name) {
        return StandardLockInternalsDriver.standardFixForSorting(name, LATCH);
    }
}

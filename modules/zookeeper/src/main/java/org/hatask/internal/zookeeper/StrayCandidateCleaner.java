package org.hatask.internal.zookeeper;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult.GetDataResult;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * Deletes <em>strays</em>: znodes in the queue of candidates for master that belong to no member of the cluster, for
 * example because another client has created them. Curator's leader latch (see {@link LatchQueue}) waits for every
 * znode with a lower sequence number, so one such znode blocks the election. Scans the queue only after the cluster has
 * had no master for two session timeouts.
 *
 * <p>Owned by the coordination loop, the single thread that runs the coordination work of a node.
 */
final class StrayCandidateCleaner {

    private static final int DELAY_IN_SESSION_TIMEOUTS = 2;
    private static final int MAX_AT_ONCE = 100;

    private final ZooKeeperStore store;
    private final ClusterState state;
    private final String electionPath;
    private boolean hasScanned;
    private long scannedNanos;

    StrayCandidateCleaner(ZooKeeperStore store, ClusterState state) {
        this.store = store;
        this.state = state;
        this.electionPath = store.paths().election();
    }

    void check() {
        ZooKeeperSession session = store.session();
        Duration timeout = store.settings().sessionTimeout();
        Instant masterlessSince = state.view().masterlessSince();
        long now = store.loop().nanoTime();
        boolean stuck = masterlessSince != null
                && masterlessSince
                        .plus(timeout.multipliedBy(DELAY_IN_SESSION_TIMEOUTS))
                        .isBefore(store.loop().now());
        if (session == null || !stuck || hasScanned && now - scannedNanos < timeout.toNanos()) {
            return;
        }
        hasScanned = true;
        scannedNanos = now;
        session.listChildren(electionPath, null)
                .thenAcceptAsync(names -> removeStrays(session, names), store.loop())
                .whenComplete(store.loop()::reportFailure);
    }

    private void removeStrays(ZooKeeperSession session, @Nullable List<String> names) {
        if (names == null || names.isEmpty()) {
            return;
        }
        List<String> paths = names.stream()
                .limit(MAX_AT_ONCE)
                .map(name -> electionPath + "/" + name)
                .toList();
        session.multi(paths.stream().map(Op::getData).toList())
                .thenAcceptAsync(
                        reply -> {
                            for (int i = 0; i < paths.size(); i++) {
                                GetDataResult found = reply.data(i);
                                if (found != null && !isCandidate(found)) {
                                    remove(session, paths.get(i), found);
                                }
                            }
                        },
                        store.loop())
                .whenComplete(store.loop()::reportFailure);
    }

    /** Returns whether the znode is ephemeral and holds the id and incarnation of a member or of this node. */
    private boolean isCandidate(GetDataResult found) {
        // A persistent znode has the owner 0.
        if (found.getStat().getEphemeralOwner() == 0) {
            return false;
        }
        byte[] data = found.getData();
        String author = data == null ? "" : new String(data, StandardCharsets.UTF_8);
        return state.view().membersAndSelf().anyMatch(node -> LatchQueue.candidateId(node)
                .equals(author));
    }

    private void remove(ZooKeeperSession session, String path, GetDataResult found) {
        session.multi(List.of(Op.delete(path, found.getStat().getVersion())))
                .thenAcceptAsync(
                        reply -> {
                            long revision = found.getStat().getMzxid();
                            if (reply.isOk()) {
                                store.problems()
                                        .invalidRecords()
                                        .report(
                                                path,
                                                revision,
                                                "is not the election candidate of any member and was deleted");
                            } else if (reply.code() == Code.NOTEMPTY || reply.code() == Code.NOAUTH) {
                                store.problems()
                                        .invalidRecords()
                                        .report(
                                                path,
                                                revision,
                                                "is not the election candidate of any member and could not be deleted ("
                                                        + reply.code()
                                                        + "). No master can be elected until you delete it");
                            }
                        },
                        store.loop())
                .whenComplete(store.loop()::reportFailure);
    }
}

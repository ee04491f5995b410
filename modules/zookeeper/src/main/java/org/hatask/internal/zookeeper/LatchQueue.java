package org.hatask.internal.zookeeper;

import java.io.IOException;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CandidateQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the queue in which nodes wait to become master, with Curator's {@link LeaderLatch}. Each candidate has one
 * ephemeral sequential znode, and the leader of the latch is the first candidate.
 *
 * <p>The state is owned by the coordination loop, the single thread that runs the coordination work of a node. The
 * latch calls its listener on ZooKeeper's event thread while holding the latch's monitor, so the listener only submits
 * work to the loop.
 *
 * <p>A latch does not detect that another client has deleted its znode, or that the creation was refused. The latch is
 * therefore replaced when its znode is found missing, with every new session, and when it has had no znode for a
 * session timeout.
 */
final class LatchQueue implements CandidateQueue {

    private static final Logger log = LoggerFactory.getLogger(LatchQueue.class);
    private static final String PROBLEM_KEY = "election";

    private final ZooKeeperStore store;
    private final String candidateId;
    private final Runnable onChanged;
    private final StrayCandidateCleaner strayCleaner;
    private final QueuePosition position;
    private @Nullable LeaderLatch latch;
    private long enteredNanos;

    LatchQueue(ZooKeeperStore store, ClusterState state, Runnable onChanged) {
        this.store = store;
        this.candidateId = candidateId(state.view().self());
        this.onChanged = onChanged;
        this.strayCleaner = new StrayCandidateCleaner(store, state, this);
        this.position = new QueuePosition(store, state);
    }

    /** Returns the content of the node's candidate znode. */
    static String candidateId(Node node) {
        return node.id() + "/" + node.incarnation();
    }

    @Override
    public void enter() {
        leave();
        LeaderLatch newLatch =
                new LeaderLatch(store.client(), store.paths().election(), candidateId, LeaderLatch.CloseMode.SILENT);
        newLatch.addListener(new LeaderLatchListener() {
            @Override
            public void isLeader() {
                store.loop().execute(() -> latchChanged(newLatch));
            }

            @Override
            public void notLeader() {
                store.loop().execute(() -> latchChanged(newLatch));
            }
        });
        latch = newLatch;
        enteredNanos = store.loop().nanoTime();
        try {
            newLatch.start();
        } catch (Exception e) {
            store.problems().show(PROBLEM_KEY, "This node could not join the election: " + e);
            log.warn(
                    "[{}] This node could not join the election and cannot become master; retrying",
                    store.cluster(),
                    e);
        }
    }

    private void latchChanged(LeaderLatch source) {
        if (source == latch) {
            onChanged.run();
        }
    }

    @Override
    public boolean isEntered() {
        return latch != null;
    }

    @Override
    public @Nullable String path() {
        LeaderLatch current = latch;
        return current == null ? null : current.getOurPath();
    }

    @Override
    public boolean isFirst() {
        LeaderLatch current = latch;
        return current != null && current.hasLeadership();
    }

    @Override
    public boolean isInFront() {
        return position.isInFront();
    }

    @Override
    public void leave() {
        LeaderLatch oldLatch = latch;
        latch = null;
        if (oldLatch != null && oldLatch.getState() == LeaderLatch.State.STARTED) {
            try {
                oldLatch.close();
            } catch (IOException | RuntimeException e) {
                // The znode is ephemeral, so the end of the session deletes it in any case.
                log.debug("Could not close the leader latch", e);
            }
        }
    }

    @Override
    public void check() {
        strayCleaner.check();
        if (latch == null) {
            store.problems().clear(PROBLEM_KEY);
            return;
        }
        position.check(path());
        if (path() != null) {
            store.problems().clear(PROBLEM_KEY);
        } else if (store.loop().nanoTime() - enteredNanos
                > store.sessionTimeout().toNanos()) {
            String text = "This node cannot join the election, because its znode below "
                    + store.paths().election()
                    + " could not be created. Check ha.zookeeper.auth and the ACL of that path";
            store.problems().show(PROBLEM_KEY, text);
            log.warn("[{}] {}. This node keeps retrying", store.cluster(), text);
            enter();
        }
    }
}

package org.hatask.internal.zookeeper;

import java.io.IOException;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.CandidateQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Curator's {@link LeaderLatch}: first is who leads it. Belongs to the loop; the latch's listener runs under the latch's monitor on
 * ZooKeeper's event thread and only hands over.
 *
 * <p>A latch does not notice when its own node is deleted by another, nor when its creation was refused. So it is replaced by
 * a new one whenever somebody finds its node gone, with every new session, and when it has no node for too long.
 */
final class LatchQueue implements CandidateQueue {

    private static final Logger log = LoggerFactory.getLogger(LatchQueue.class);
    private static final String PROBLEM = "election";

    private final ZooKeeperStore store;
    private final String candidateId;
    private final Runnable changed;
    private final StrayCandidateCleaner strays;
    private final QueuePosition position;
    private @Nullable LeaderLatch latch;
    private long enteredNanos;

    LatchQueue(ZooKeeperStore store, ClusterState state, Runnable changed) {
        this.store = store;
        this.candidateId = candidateId(state.view().self());
        this.changed = changed;
        this.strays = new StrayCandidateCleaner(store, state);
        this.position = new QueuePosition(store, state);
    }

    /** What stands in the latch's node of that member. */
    static String candidateId(Node node) {
        return node.id() + "/" + node.incarnation();
    }

    @Override
    public void enter() {
        leave();
        LeaderLatch fresh =
                new LeaderLatch(store.client(), store.paths().election(), candidateId, LeaderLatch.CloseMode.SILENT);
        fresh.addListener(new LeaderLatchListener() {
            @Override
            public void isLeader() {
                store.loop().execute(() -> changed(fresh));
            }

            @Override
            public void notLeader() {
                store.loop().execute(() -> changed(fresh));
            }
        });
        latch = fresh;
        enteredNanos = store.loop().nanoTime();
        try {
            fresh.start();
        } catch (Exception e) {
            store.problems().show(PROBLEM, "this node does not stand for election: " + e);
            log.warn("[{}] this node does not stand for election; trying again", store.cluster(), e);
        }
    }

    private void changed(LeaderLatch which) {
        if (which == latch) {
            changed.run();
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
        LeaderLatch old = latch;
        latch = null;
        if (old != null && old.getState() == LeaderLatch.State.STARTED) {
            try {
                old.close();
            } catch (IOException | RuntimeException e) {
                // Its node goes with the session at the latest.
                log.debug("closing the latch failed", e);
            }
        }
    }

    @Override
    public void check() {
        if (latch == null) {
            store.problems().clear(PROBLEM);
            return;
        }
        strays.check();
        position.check(path());
        if (path() != null) {
            store.problems().clear(PROBLEM);
        } else if (store.loop().nanoTime() - enteredNanos
                > store.sessionTimeout().toNanos()) {
            String text = "this node takes no part in the election: its node below "
                    + store.paths().election()
                    + " could not be created; check ha.zookeeper.auth and the rights on that node";
            store.problems().show(PROBLEM, text);
            log.warn("[{}] {}", store.cluster(), text);
            enter();
        }
    }
}

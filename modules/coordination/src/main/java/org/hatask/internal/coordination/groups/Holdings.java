package org.hatask.internal.coordination.groups;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.State;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.coordination.StoreSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this node is master of, by the assignment and its own session. It takes what is assigned to it, and gives away only what it has
 * brought to an end itself; so nobody else can have it before, unless this node's session is over, which it knows first.
 *
 * <p>Belongs to the loop, but for {@link #heldEpoch} and {@link #keeps}.
 */
final class Holdings {

    private static final Logger log = LoggerFactory.getLogger(Holdings.class);

    private final Loop loop;
    private final GroupListener listener;
    private final Runnable ended;
    private final Map<Partition, Held> held = new HashMap<>();
    private volatile Snapshot snapshot = new Snapshot(null, Map.of());
    private @Nullable StoreSession session;
    private boolean postponed;

    enum Phase {
        LEADING,
        /** Still master, while the listener ends the running tasks. Goes back to LEADING if a move that can wait does not succeed. */
        ENDING,
        /** Master no more: nothing runs, and who is the next is being written. */
        ENDED
    }

    /** A partition in one epoch. */
    private static final class Held {
        private final long epoch;
        private volatile Phase phase = Phase.LEADING;

        /** Whether the listener believes in it. Before, nothing begins, as nobody would wait for it or stop it. */
        private volatile boolean told;

        Held(long epoch) {
            this.epoch = epoch;
        }
    }

    /** For all threads. */
    private record Snapshot(@Nullable StoreSession session, Map<Partition, Held> held) {

        boolean isProved() {
            return session != null && session.holds();
        }
    }

    /**
     * @param ended told on the loop when there is more that can be given away
     */
    Holdings(Loop loop, GroupListener listener, Runnable ended) {
        this.loop = loop;
        this.listener = listener;
        this.ended = ended;
    }

    long heldEpoch(Partition partition) {
        Snapshot now = snapshot;
        Held known = now.held().get(partition);
        return known != null && known.phase != Phase.ENDED && now.isProved() ? known.epoch : 0;
    }

    boolean keeps(Partition partition) {
        Held known = snapshot.held().get(partition);
        return known != null && known.told && known.phase != Phase.ENDED;
    }

    /** Whether a move waits for a task, so that the assignment is to be followed again in a while. */
    boolean hasPostponed() {
        return postponed;
    }

    boolean isEmpty() {
        return held.isEmpty();
    }

    /**
     * Follows the assignment. What is to go is brought to its end, and then goes, whatever is assigned meanwhile.
     *
     * @param self under which name this node leads, with that session
     * @param leaves whether this node gives everything away
     * @param mayLead whether it could keep what it has, as it is not drained
     */
    void follow(Assignment now, Leader self, StoreSession current, boolean leaves, boolean mayLead) {
        session = current;
        postponed = false;
        Map<Partition, State> mine = new HashMap<>();
        now.of(self).forEach(partition -> mine.put(partition, now.state(partition)));
        Predicate<Partition> goneFrom = partition -> {
            State state = mine.get(partition);
            return state == null || state.epoch() != epoch(partition);
        };
        lose(partition -> goneFrom.test(partition) && isEnded(partition), "it was handed over");
        lose(goneFrom, "another one was made master");
        mine.forEach((partition, state) -> {
            Held known = held.computeIfAbsent(partition, any -> new Held(state.epoch()));
            if ((leaves || state.next() != null) && known.phase == Phase.LEADING) {
                boolean canWait =
                        !leaves && mayLead && state.order() == null && !now.isDrained(partition.group(), self.nodeId());
                end(partition, known, canWait);
            }
        });
        publish();
        announce();
    }

    private long epoch(Partition partition) {
        Held known = held.get(partition);
        return known == null ? 0 : known.epoch;
    }

    private boolean isEnded(Partition partition) {
        Held known = held.get(partition);
        return known != null && known.phase == Phase.ENDED;
    }

    private void publish() {
        snapshot = new Snapshot(session, Map.copyOf(held));
    }

    /** What can be given to others now. */
    List<Partition> ended() {
        List<Partition> ended = new ArrayList<>();
        held.forEach((partition, known) -> {
            if (known.phase == Phase.ENDED) {
                ended.add(partition);
            }
        });
        return ended;
    }

    private void end(Partition partition, Held known, boolean canWait) {
        if (!known.told) {
            known.phase = Phase.ENDED;
            return;
        }
        if (canWait && listener.isBusy(partition)) {
            postponed = true;
            return;
        }
        known.phase = Phase.ENDING;
        CompletableFuture<Boolean> idle = canWait
                ? listener.rebalancing(partition, known.epoch)
                : listener.handingOver(partition, known.epoch).handle((done, error) -> true);
        idle.thenAcceptAsync(
                        isIdle -> {
                            if (held.get(partition) != known) {
                                return;
                            }
                            if (isIdle) {
                                known.phase = Phase.ENDED;
                                ended.run();
                            } else {
                                known.phase = Phase.LEADING;
                                postponed = true;
                            }
                        },
                        loop)
                .whenComplete(loop::reportFailure);
    }

    /** Tells the listener what is new, as soon as the session is proved. */
    void announce() {
        StoreSession current = session;
        if (current == null || !current.holds()) {
            return;
        }
        Map<Partition, Long> gained = new HashMap<>();
        boolean told = held.values().stream().anyMatch(known -> known.told);
        held.forEach((partition, known) -> {
            if (!known.told && known.phase == Phase.LEADING) {
                known.told = true;
                gained.put(partition, known.epoch);
            }
        });
        if (!gained.isEmpty()) {
            tell(() -> listener.gained(gained));
            if (!told) {
                watchLease(current);
            }
        }
    }

    private void watchLease(StoreSession current) {
        loop.schedule(current.certain(), () -> {
            boolean matters = session == current && held.values().stream().anyMatch(known -> known.told);
            if (!matters) {
                return;
            }
            if (!current.certain().isZero()) {
                watchLease(current);
                return;
            }
            // Should it be renewed after all, nobody else was master meanwhile, and the same epochs are gained once
            // more.
            tellLost(held, "its lease ended before it could be renewed");
        });
    }

    /** The session is over, or who it was there. */
    void loseAll(String cause) {
        lose(partition -> true, cause);
        session = null;
        publish();
    }

    /** First nothing can begin any more, then who runs it is told: so whatever has begun is found. */
    private void lose(Predicate<Partition> which, String cause) {
        Map<Partition, Held> lost = new HashMap<>(held);
        lost.keySet().removeIf(which.negate());
        if (!lost.isEmpty()) {
            held.keySet().removeAll(lost.keySet());
            publish();
            tellLost(lost, cause);
        }
    }

    private void tellLost(Map<Partition, Held> which, String cause) {
        Map<Partition, Long> lost = new HashMap<>();
        which.forEach((partition, known) -> {
            if (known.told) {
                known.told = false;
                lost.put(partition, known.epoch);
            }
        });
        if (!lost.isEmpty()) {
            tell(() -> listener.lost(lost, cause));
        }
    }

    private static void tell(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | LinkageError e) {
            log.error("A listener of the masters of groups failed; going on", e);
        }
    }
}

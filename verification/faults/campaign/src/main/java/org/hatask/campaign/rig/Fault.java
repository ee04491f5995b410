package org.hatask.campaign.rig;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * One entry of a {@link FaultSchedule}.
 *
 * @param at the start of the fault, relative to the start of the campaign
 * @param length the duration of the fault; for a kill or stop, the time until the restart
 * @param onMaster whether the fault affects the current master instead of {@code target}
 * @param target the number of the node or ZooKeeper server, starting at 1
 * @param other the number of the node at the other end of a route; never equal to {@code target}
 * @param amount depends on the kind: a delay in milliseconds, or a clock offset in seconds
 */
public record Fault(Duration at, Kind kind, Duration length, boolean onMaster, int target, int other, int amount) {

    /** The kinds of faults, each with its weight and its range of durations. */
    public enum Kind {
        /** kill -9, and a restart later. */
        KILL(6, 0, 8),
        /** SIGSTOP, and SIGCONT later. The pause may be shorter or longer than the session timeout. */
        PAUSE(8, 1, 10),
        /** SIGTERM, and a restart later. */
        TERMINATE(4, 0, 6),
        /** The wall clock of the process jumps, and jumps back later. */
        CLOCK(4, 2, 10),
        /** All traffic between two nodes is blocked. */
        CUT(4, 1, 10),
        /** Traffic from one node to another is blocked in one direction only. */
        CUT_ONE_WAY(4, 1, 10),
        /** Delay and loss between two nodes. */
        SLOW(3, 2, 10),
        /** Delay and loss between a node and all ZooKeeper servers. */
        ZOOKEEPER_SLOW(3, 2, 10),
        /** A node is cut off from all ZooKeeper servers. */
        ZOOKEEPER_CUT(6, 1, 10),
        /** Traffic from a node to ZooKeeper is blocked, but traffic from ZooKeeper still arrives. */
        ZOOKEEPER_CUT_ONE_WAY(3, 1, 10),
        /** A ZooKeeper server is cut off from the others, and the node reaches that one only. */
        ZOOKEEPER_MINORITY(6, 2, 12),
        /** kill -9 of a ZooKeeper server, and a restart later. */
        ZOOKEEPER_KILL(3, 0, 5),
        /** kill -9 of all ZooKeeper servers, and a restart later. */
        ZOOKEEPER_RESTART(1, 0, 5),
        /** A live node refuses connections from all other nodes, so its process appears to be dead. */
        REJECT(4, 1, 8),
        /** Like {@link #REJECT}, but the node is also cut off from ZooKeeper and cannot detect that it was deposed. */
        FALSE_CRASH(3, 3, 8),
        /** An operator promotes a node that is not the master. */
        PROMOTE(10, 0, 1),
        /** All traffic between a node and the task store is blocked. The faults of the task store are not chosen by weight. */
        TASK_STORE_CUT(0, 1, 10),
        /** The responses of the task store are lost, and then the connections are reset. A commit has an unknown outcome. */
        TASK_STORE_RESET(0, 0, 2),
        /** Every task on a node throws. Not chosen by weight, so that the retries of a scheduled run outlast this fault. */
        BREAK(0, 2, 5);

        final int weight;
        final int minSeconds;
        final int maxSeconds;

        Kind(int weight, int leastSeconds, int mostSeconds) {
            this.weight = weight;
            this.minSeconds = leastSeconds;
            this.maxSeconds = mostSeconds;
        }

        /** Returns the kinds that apply to the given setup. */
        static Set<Kind> of(Election election, Ensemble ensemble) {
            Set<Kind> kinds = EnumSet.allOf(Kind.class);
            if (election != Election.OPERATOR) {
                kinds.remove(PROMOTE);
            }
            if (ensemble == Ensemble.DATABASE) {
                kinds.remove(ZOOKEEPER_MINORITY);
            }
            return kinds;
        }
    }

    @Override
    public String toString() {
        return String.format(
                "%s of %s (or %d) for %.1f s, amount %d",
                kind, onMaster ? "the master" : Integer.toString(target), other, length.toMillis() / 1000.0, amount);
    }
}

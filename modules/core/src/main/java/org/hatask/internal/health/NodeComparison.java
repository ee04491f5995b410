package org.hatask.internal.health;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.CallCounts.Basis;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/** Compares the {@link CallCounts} of the nodes in one zone at one moment. Immutable. */
final class NodeComparison {

    /** A node's slow calls count if it needs more than this multiple of the usual time. */
    private static final int TOLERATED_FACTOR = 2;

    /**
     * The result for one node.
     *
     * @param calls the node's calls of the tasks that have a usual time or a set {@code slowAfter}
     * @param successes those of them that have succeeded
     * @param slowCalls those of them that count against the node
     * @param slowestTask the counts of the task with most of these slow calls; null if there are none
     */
    record Rating(
            long calls,
            long successes,
            long slowCalls,
            @Nullable CallCounts slowestTask) {}

    /** The lower median of the nodes' times for one success, by task. Only for tasks that have calls on at least two nodes. */
    private final Map<String, Double> usualNanos = new HashMap<>();

    private final Set<String> tasksWithoutRoom = new HashSet<>();
    private final List<HealthReport> zone;

    NodeComparison(List<HealthReport> zone) {
        this.zone = zone;
        Map<String, List<Double>> times = new HashMap<>();
        Set<String> tasksWithRoom = new HashSet<>();
        for (HealthReport report : zone) {
            for (CallCounts counts : report.calls()) {
                if (counts.basis() == Basis.COMPARISON && counts.calls() > 0) {
                    // Without a success the time is infinite,
                    // so a node whose calls have only just started is never the best.
                    double time = counts.successes() == 0
                            ? Double.POSITIVE_INFINITY
                            : (double) counts.totalNanos() / counts.successes();
                    times.computeIfAbsent(counts.task(), task -> new ArrayList<>())
                            .add(time);
                    boolean lacksRoom = report.full().contains(counts.task())
                            || report.overloaded().contains(counts.task());
                    (lacksRoom ? tasksWithoutRoom : tasksWithRoom).add(counts.task());
                }
            }
        }
        tasksWithoutRoom.removeAll(tasksWithRoom);
        times.forEach((task, ofNodes) -> {
            ofNodes.sort(null);
            double lowerMedian = ofNodes.get((ofNodes.size() - 1) / 2);
            if (ofNodes.size() > 1 && Double.isFinite(lowerMedian)) {
                usualNanos.put(task, lowerMedian);
            }
        });
    }

    Rating rate(HealthReport node) {
        long calls = 0;
        long successes = 0;
        long slowCalls = 0;
        CallCounts slowest = null;
        for (CallCounts counts : node.calls()) {
            Double usual = counts.basis() == Basis.COMPARISON ? usualNanos.get(counts.task()) : null;
            if (usual == null && counts.basis() != Basis.SLOW_AFTER) {
                continue;
            }
            calls += counts.calls();
            successes += counts.successes();
            if (counts.slowCalls() > 0 && (usual == null || meanNanos(counts) > TOLERATED_FACTOR * usual)) {
                slowCalls += counts.slowCalls();
                slowest = slowest == null || counts.slowCalls() > slowest.slowCalls() ? counts : slowest;
            }
        }
        return new Rating(calls, successes, slowCalls, slowest);
    }

    /** Returns a clause that tells why the slow calls of this task count against their node. */
    String explain(CallCounts counts) {
        Double usual = counts.basis() == Basis.COMPARISON ? usualNanos.get(counts.task()) : null;
        return "task " + counts.task()
                + (usual == null
                        ? " exceeds its slowAfter"
                        : " takes " + format(meanNanos(counts)) + " there, and usually " + format(usual));
    }

    /** Returns the most calls with a choice of nodes that one of the other nodes has. */
    long mostCallsBeside(HealthReport node) {
        return zone.stream()
                .filter(other -> !other.incarnation().equals(node.incarnation()))
                .mapToLong(other -> other.calls().stream()
                        .filter(counts -> counts.basis() == Basis.COMPARISON)
                        .mapToLong(CallCounts::calls)
                        .sum())
                .max()
                .orElse(0);
    }

    /** Returns whether the task has no free slot, or has waiting calls, on all nodes that run it. */
    boolean lacksRoom(String task) {
        return tasksWithoutRoom.contains(task);
    }

    /** Leaves out the longest call, because one large argument would otherwise make a healthy node slow for minutes. */
    private static double meanNanos(CallCounts counts) {
        return counts.calls() == 1
                ? counts.totalNanos()
                : (double) (counts.totalNanos() - counts.maxNanos()) / (counts.calls() - 1);
    }

    private static String format(double nanos) {
        return Durations.format(Duration.ofMillis((long) Math.ceil(nanos / 1e6)));
    }
}

package org.hatask.internal.balance;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.ReportListener;
import org.hatask.internal.link.protocol.NodeReport;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the number of tasks in flight on each node, for the load balancing strategies. This node's own calls are
 * counted exactly. The calls of other nodes (the foreign load) come from the {@link NodeReport} in the executing node's
 * last heartbeat. A heartbeat also includes this node's calls, which are recognized by the prefix of their task ids and
 * subtracted. Thread-safe and lock-free.
 */
public final class NodeLoads implements ReportListener {

    private static final int HEARTBEATS_UNTIL_STALE = 3;

    private final Supplier<Node> self;
    private final IntSupplier localInFlight;
    private final long staleNanos;
    private final LongSupplier nanoTime;
    // Both maps are keyed by the incarnation (the id of one run) of the executing node.
    private final Map<String, AtomicInteger> ownCalls = new ConcurrentHashMap<>();
    private final Map<String, ForeignLoad> foreignLoads = new ConcurrentHashMap<>();

    /** The calls of other nodes that were in flight on a node at its last heartbeat. */
    private record ForeignLoad(double inFlight, long atNanos) {}

    /**
     * @param self supplies this node
     * @param localInFlight supplies the number of tasks in flight on this node, from all callers
     * @param heartbeat the interval between heartbeats
     */
    public NodeLoads(Supplier<Node> self, IntSupplier localInFlight, Duration heartbeat, LongSupplier nanoTime) {
        this.self = self;
        this.localInFlight = localInFlight;
        this.staleNanos = heartbeat.multipliedBy(HEARTBEATS_UNTIL_STALE).toNanos();
        this.nanoTime = nanoTime;
    }

    /** Counts an attempt on another node until the outcome arrives. */
    public CompletableFuture<Outcome> track(Node node, CompletableFuture<Outcome> pending) {
        if (pending.isDone()) {
            return pending;
        }
        AtomicInteger calls = ownCalls.computeIfAbsent(node.incarnation(), incarnation -> new AtomicInteger());
        calls.incrementAndGet();
        pending.whenComplete((outcome, error) -> calls.decrementAndGet());
        return pending;
    }

    @Override
    public void onReport(String nodeId, String incarnation, NodeReport report) {
        foreignLoads.put(incarnation, new ForeignLoad(foreignLoad(report), nanoTime.getAsLong()));
    }

    /** A report may list only some of the running tasks, so the listed tasks are treated as a sample. */
    private double foreignLoad(NodeReport report) {
        int listedCount = report.running().size();
        if (listedCount == 0) {
            return report.inFlight();
        }
        String ownIdPrefix = self.get().incarnation() + "-";
        long ownCount = report.running().stream()
                .filter(task -> task.taskId().startsWith(ownIdPrefix))
                .count();
        return Math.max(0, report.inFlight() * (1 - (double) ownCount / listedCount));
    }

    boolean isSelf(Node node) {
        return node.isSameProcessAs(self.get());
    }

    /** Returns the estimated number of tasks in flight on the node. */
    double load(Node node) {
        if (isSelf(node)) {
            return localInFlight.getAsInt();
        }
        AtomicInteger ownCount = ownCalls.get(node.incarnation());
        return (ownCount == null ? 0 : ownCount.get()) + foreignLoad(foreignLoads.get(node.incarnation()));
    }

    private double foreignLoad(@Nullable ForeignLoad others) {
        return others == null || nanoTime.getAsLong() - others.atNanos() >= staleNanos ? 0 : others.inFlight();
    }

    /** Removes the counters of incarnations that are no longer members. */
    public void retainOnly(Collection<Node> members) {
        Set<String> incarnations = members.stream().map(Node::incarnation).collect(Collectors.toSet());
        ownCalls.keySet().retainAll(incarnations);
        foreignLoads.keySet().retainAll(incarnations);
    }
}

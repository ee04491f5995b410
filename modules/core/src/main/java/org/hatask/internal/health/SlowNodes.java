package org.hatask.internal.health;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.CallCounts.Basis;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.NodeComparison.Rating;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes are slow, and which of them are reported. A node is <em>slow</em> if {@link FailureSettings#badRate} of its calls
 * count against it in a {@link NodeComparison}. Calls then avoid the node, so its counts age out, and it gets calls again. An
 * <em>episode</em> lasts across these gaps, until the node has not been slow for a whole window. An episode of two windows is reported.
 *
 * <p>Has no thread. Times are monotonic nanoseconds. The monitor of {@link NodeHealth} guards the state, except that any thread may call
 * {@link #slowness} and {@link #isReported}.
 */
final class SlowNodes {

    private static final long COMPARISON_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private static final class Episode {

        final Node node;
        final long startedAt;
        final Instant since;
        long lastSlowAt;
        boolean isSlow;

        /** The task with most slow calls, at the time when the node was last slow. */
        CallCounts slowestTask;

        /** The start of the two windows after which the episode is reported. */
        long suspectedSince;

        /** Whether the node has had too few calls for a rating since then, while another node had enough. */
        boolean wasLeftOut;

        boolean isReported;

        Episode(Node node, CallCounts slowestTask, long now, Instant since) {
            this.node = node;
            this.slowestTask = slowestTask;
            this.startedAt = now;
            this.suspectedSince = now;
            this.since = since;
        }
    }

    private final FailureSettings settings;
    private final HealthListener listener;
    private final Clock clock;
    private final long windowNanos;

    /** By incarnation. */
    private final Map<String, Episode> episodes = new HashMap<>();

    /** The findings on the nodes that are slow or reported, by incarnation. */
    private final Map<String, Slowness> findings = new ConcurrentHashMap<>();

    private long nextComparisonAt;

    SlowNodes(FailureSettings settings, HealthListener listener, Clock clock, long now) {
        this.settings = settings;
        this.listener = listener;
        this.clock = clock;
        this.windowNanos = settings.window().toNanos();
        this.nextComparisonAt = now;
    }

    /**
     * Compares the members, at most once a second. Nodes are compared only within their zone, because calls stay there.
     *
     * @param reports the latest reports, by incarnation
     */
    void update(List<Node> members, Map<String, HealthReport> reports, long now) {
        if (now - nextComparisonAt < 0) {
            return;
        }
        nextComparisonAt = now + COMPARISON_INTERVAL_NANOS;
        episodes.values().forEach(episode -> episode.isSlow = false);
        Map<String, List<Node>> zones = new HashMap<>();
        members.stream()
                .filter(node -> reports.containsKey(node.incarnation()))
                .forEach(node -> zones.computeIfAbsent(Objects.toString(node.zone(), ""), zone -> new ArrayList<>())
                        .add(node));
        for (List<Node> zone : zones.values()) {
            List<HealthReport> counted = zone.stream()
                    .map(node -> Objects.requireNonNull(reports.get(node.incarnation())))
                    .toList();
            NodeComparison comparison = new NodeComparison(counted);
            for (int i = 0; i < zone.size(); i++) {
                judge(zone.get(i), counted.get(i), comparison, now);
            }
        }
        episodes.values().removeIf(episode -> endIfOver(episode, members, now));
    }

    private void judge(Node node, HealthReport report, NodeComparison comparison, long now) {
        Rating rating = comparison.rate(report);
        CallCounts slowestTask = rating.slowestTask();
        Episode episode = episodes.get(node.incarnation());
        if (episode != null && episode.slowestTask.basis() == Basis.COMPARISON) {
            weighEvidence(episode, report, rating, comparison, now);
        }
        if (slowestTask == null
                || rating.calls() < settings.minimumCalls()
                || 100 * rating.slowCalls() < settings.badRate() * rating.calls()) {
            return;
        }
        String reason = rating.slowCalls() + " of its " + rating.calls() + " calls within "
                + Durations.format(settings.window()) + " were slow; " + comparison.explain(slowestTask);
        if (episode == null) {
            episode = new Episode(node, slowestTask, now, clock.instant());
            episodes.put(node.incarnation(), episode);
            listener.slownessChanged(node, reason);
        }
        episode.isSlow = true;
        episode.lastSlowAt = now;
        episode.slowestTask = slowestTask;
        episode.isReported |= now - episode.suspectedSince >= 2 * windowNanos
                && (episode.wasLeftOut || slowestTask.basis() == Basis.SLOW_AFTER);
        findings.put(node.incarnation(), new Slowness(reason, episode.since, episode.isReported));
    }

    /**
     * Restarts the two windows whenever an operator would have nothing to do: the calls have paused, all nodes are full and need the slow
     * one, or most of the node's calls are normal, as they soon are after a finding by chance.
     */
    private void weighEvidence(
            Episode episode, HealthReport report, Rating rating, NodeComparison comparison, long now) {
        // Only successes show that, because calls that will hang look normal while they are young.
        boolean isNormal = rating.successes() >= settings.minimumCalls()
                && 200 * rating.slowCalls() < settings.badRate() * rating.calls();
        if (isNormal
                || comparison.mostCallsBeside(report) < settings.minimumCalls()
                || comparison.lacksRoom(episode.slowestTask.task())) {
            episode.suspectedSince = now;
            episode.wasLeftOut = false;
        } else if (rating.calls() < settings.minimumCalls()) {
            episode.wasLeftOut = true;
        }
    }

    private boolean endIfOver(Episode episode, List<Node> members, long now) {
        boolean isMember = members.stream().anyMatch(episode.node::isSameProcessAs);
        boolean isOver = now - episode.lastSlowAt >= windowNanos || !isMember;
        if (isOver || !(episode.isSlow || episode.isReported)) {
            findings.remove(episode.node.incarnation());
        }
        if (isOver && isMember) {
            listener.slownessChanged(episode.node, null);
        }
        return isOver;
    }

    /** Returns when the episode of a node that is slow now has started, or null for any other node. */
    @Nullable
    Long slowSince(Node node) {
        Episode episode = episodes.get(node.incarnation());
        return episode != null && episode.isSlow ? episode.startedAt : null;
    }

    boolean isReported(Node node) {
        Slowness slowness = slowness(node);
        return slowness != null && slowness.isReported();
    }

    /** Returns null unless the node is slow or reported. */
    @Nullable
    Slowness slowness(Node node) {
        return findings.get(node.incarnation());
    }
}

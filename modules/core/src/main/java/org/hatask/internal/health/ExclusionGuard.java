package org.hatask.internal.health;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which sick nodes are excluded, and which further sick or slow ones are avoided.
 *
 * <p>Excluding too many nodes would do more harm than the failure. If more than half of the nodes look sick, the cause
 * is probably a shared dependency or this node itself, so no node is excluded. This state is called panic,
 * and so is a majority of slow nodes, none of which is then avoided. Stateless.
 */
final class ExclusionGuard {

    private ExclusionGuard() {}

    /**
     * A reachable node that can receive tasks. The times are monotonic nanoseconds.
     *
     * @param sickSince when failure detection began to exclude the node; null if the node is not sick
     * @param slowSince when the node became slow; null if it is not slow
     * @param slowness the finding that the node is slow, or null. A reported finding can outlast {@code slowSince}
     */
    record ExclusionCandidate(
            String incarnation,
            @Nullable Long sickSince,
            @Nullable Long slowSince,
            @Nullable Slowness slowness) {}

    /**
     * The result of {@link #decide}.
     *
     * @param excluded the incarnations of the sick nodes that get no calls
     * @param avoided the incarnations of the further nodes that calls avoid
     * @param panic whether most nodes look sick, or most look slow
     * @param badNodes the number of the sick nodes, or of the slow ones if that is higher
     */
    record ExclusionDecision(Set<String> excluded, Set<String> avoided, boolean panic, int badNodes) {}

    /** Selects the nodes to exclude and to avoid. Each set has at most {@code maxExcluded} percent, and half, of the living nodes. */
    static ExclusionDecision decide(List<ExclusionCandidate> living, int maxExcluded) {
        List<ExclusionCandidate> byIncarnation = living.stream()
                .sorted(Comparator.comparing(ExclusionCandidate::incarnation))
                .toList();
        List<ExclusionCandidate> sick =
                byIncarnation.stream().filter(node -> node.sickSince() != null).toList();
        Stream<ExclusionCandidate> onlySlow = byIncarnation.stream()
                .filter(node -> node.sickSince() == null && node.slowSince() != null)
                .sorted(Comparator.comparing(node -> Objects.requireNonNull(node.slowSince())));
        // Exclude the longest-sick nodes first.
        // Otherwise a newly sick node could displace an excluded one at the limit.
        Stream<ExclusionCandidate> longestSickFirst =
                sick.stream().sorted(Comparator.comparing(node -> Objects.requireNonNull(node.sickSince())));
        Set<String> excluded = firstWithinLimit(longestSickFirst.toList(), living.size(), maxExcluded);
        // The sick nodes come first, so that a slow node never makes a sick one get calls again.
        Set<String> avoided =
                firstWithinLimit(Stream.concat(sick.stream(), onlySlow).toList(), living.size(), maxExcluded);
        // The circuit breaker of an excluded node decides alone, because that node must get its probes.
        avoided.removeAll(excluded);
        List<Slowness> slow = living.stream()
                .flatMap(node -> Stream.ofNullable(node.slowness()))
                .toList();
        boolean mostAreSlow = 2 * slow.size() > living.size() && slow.stream().anyMatch(Slowness::isReported);
        return new ExclusionDecision(
                excluded, avoided, 2 * sick.size() > living.size() || mostAreSlow, Math.max(sick.size(), slow.size()));
    }

    private static Set<String> firstWithinLimit(List<ExclusionCandidate> bad, int living, int maxPercent) {
        return bad.stream()
                .limit(2 * bad.size() > living ? 0 : (long) maxPercent * living / 100)
                .map(ExclusionCandidate::incarnation)
                .collect(Collectors.toCollection(HashSet::new));
    }
}

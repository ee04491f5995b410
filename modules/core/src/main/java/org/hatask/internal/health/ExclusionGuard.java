package org.hatask.internal.health;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which sick nodes are excluded.
 *
 * <p>Excluding too many nodes would do more harm than the failure. If more than half of the nodes look sick, the cause
 * is probably a shared dependency or this node itself, so no node is excluded. This state is called panic. Stateless.
 */
final class ExclusionGuard {

    private ExclusionGuard() {}

    /**
     * A reachable node that can receive tasks.
     *
     * @param incarnation the incarnation of the node
     * @param sick whether failure detection would exclude the node
     * @param since when the node became sick, in monotonic nanoseconds; meaningful only for a sick node
     */
    record ExclusionCandidate(String incarnation, boolean sick, long since) {}

    /**
     * The result of {@link #decide}.
     *
     * @param excluded the incarnations of the nodes that get no calls
     * @param panic whether so many nodes look sick that none is excluded
     */
    record ExclusionDecision(Set<String> excluded, boolean panic) {}

    /** Selects the nodes to exclude: at most {@code maxExcluded} percent of the living nodes, and never more than half. */
    static ExclusionDecision decide(List<ExclusionCandidate> living, int maxExcluded) {
        List<ExclusionCandidate> sick =
                living.stream().filter(ExclusionCandidate::sick).toList();
        if (sick.size() * 2 > living.size()) {
            return new ExclusionDecision(Set.of(), true);
        }
        // Exclude the longest-sick nodes first. Otherwise a newly sick node could displace an excluded one at the
        // limit.
        Set<String> excluded = sick.stream()
                .sorted(Comparator.comparingLong(ExclusionCandidate::since)
                        .thenComparing(ExclusionCandidate::incarnation))
                .limit((long) maxExcluded * living.size() / 100)
                .map(ExclusionCandidate::incarnation)
                .collect(Collectors.toUnmodifiableSet());
        return new ExclusionDecision(excluded, false);
    }
}

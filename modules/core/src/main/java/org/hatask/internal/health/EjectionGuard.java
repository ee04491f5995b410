package org.hatask.internal.health;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which sick nodes are ejected. A node is <em>sick</em> if too many calls to it are slow or unanswered, and an
 * <em>ejected</em> node gets no calls; see {@link NodeHealth}.
 *
 * <p>Ejecting too many nodes would do more harm than the failure. If more than half of the nodes look sick, the cause
 * is probably a shared dependency or this node itself, so no node is ejected. This state is called panic. Stateless.
 */
final class EjectionGuard {

    private EjectionGuard() {}

    /**
     * A reachable node that can receive tasks.
     *
     * @param incarnation the incarnation of the node
     * @param sick whether failure detection would eject the node
     * @param since when the node became sick, in monotonic nanoseconds; meaningful only for a sick node
     */
    record EjectionCandidate(String incarnation, boolean sick, long since) {}

    /**
     * The result of {@link #decide}.
     *
     * @param ejected the incarnations of the nodes that get no calls
     * @param panic whether so many nodes look sick that none is ejected
     */
    record EjectionDecision(Set<String> ejected, boolean panic) {}

    /** Selects the nodes to eject: at most {@code maxEjected} percent of the living nodes, and never more than half. */
    static EjectionDecision decide(List<EjectionCandidate> living, int maxEjected) {
        List<EjectionCandidate> sick =
                living.stream().filter(EjectionCandidate::sick).toList();
        if (sick.size() * 2 > living.size()) {
            return new EjectionDecision(Set.of(), true);
        }
        // Eject the longest-sick nodes first. Otherwise a newly sick node could displace an ejected one at the limit.
        Set<String> ejected = sick.stream()
                .sorted(Comparator.comparingLong(EjectionCandidate::since)
                        .thenComparing(EjectionCandidate::incarnation))
                .limit((long) maxEjected * living.size() / 100)
                .map(EjectionCandidate::incarnation)
                .collect(Collectors.toUnmodifiableSet());
        return new EjectionDecision(ejected, false);
    }
}

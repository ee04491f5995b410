package org.hatask.internal.failure;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides which sick nodes are ejected, which means that they get no calls.
 *
 * <p>Ejecting too many nodes would do more harm than the failure. If more than half of the nodes look sick, the cause is probably a
 * shared dependency or this node itself, so no node is ejected. This state is called panic. Stateless.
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

    /** Selects the nodes to eject: at most {@code maxEjected} percent of the living nodes, and never all of them. */
    static EjectionDecision decide(List<EjectionCandidate> living, int maxEjected) {
        List<EjectionCandidate> sick = new ArrayList<>(living);
        sick.removeIf(node -> !node.sick());
        if (sick.size() * 2 > living.size()) {
            return new EjectionDecision(Set.of(), true);
        }
        // Eject the longest-sick nodes first. Otherwise a second sick node could bring the first one back into use.
        sick.sort(Comparator.comparingLong(EjectionCandidate::since).thenComparing(EjectionCandidate::incarnation));
        Set<String> ejected = new HashSet<>();
        for (EjectionCandidate node : sick) {
            int after = ejected.size() + 1;
            if (after * 100 > maxEjected * living.size() || after == living.size()) {
                break;
            }
            ejected.add(node.incarnation());
        }
        return new EjectionDecision(Set.copyOf(ejected), false);
    }
}

package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.internal.attempt.ApplicationVersion;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.model.StoredTimes;
import org.jspecify.annotations.Nullable;

/**
 * Records which versions of the application declare a {@code @Scheduled} method, and which of their nodes are alive. The declarations
 * are stored with the schedule, so that all nodes agree on the newest version.
 *
 * <p>During a rolling update, versions with different settings run side by side. A <em>declaration</em> is the form that the method has
 * in one version.
 *
 * @param all the declarations in the order of their first appearance
 */
public record Declarations(List<Declaration> all) {

    static final Declarations NONE = new Declarations(List.of());

    /** How long a declaration without nodes keeps its position, so that an old node that restarts does not count as a new version. */
    static final Duration RETENTION = Duration.ofMinutes(15);

    private static final int MAX_RETAINED = 8;

    /** Limits the declarations and their nodes together, because comparing declarations takes quadratic time. */
    private static final int MAX_ENTRIES = 10_000;

    /**
     * The declaration of one version of the application.
     *
     * @param version the version of the application, or null if the application has none
     * @param settings a text that differs whenever two nodes would store different settings
     * @param nodes the incarnations of the live nodes that have this declaration
     * @param endedAt when the last of these nodes was found to be gone; null while the declaration has nodes
     */
    public record Declaration(
            @Nullable String version,
            String settings,
            List<String> nodes,
            @Nullable Instant endedAt) {

        public Declaration {
            nodes = List.copyOf(nodes);
            endedAt = endedAt == null ? null : StoredTimes.normalize(endedAt);
            Objects.requireNonNull(settings);
        }

        /** Returns the declaration of one node. */
        static Declaration of(Node node, String settings) {
            return new Declaration(node.version(), settings, List.of(node.incarnation()), null);
        }

        boolean matches(Declaration other) {
            return Objects.equals(version, other.version) && settings.equals(other.settings);
        }

        private Declaration withNodes(Stream<String> incarnations, Instant now) {
            List<String> liveNodes = incarnations.distinct().toList();
            Instant ended = liveNodes.isEmpty() ? Objects.requireNonNullElse(endedAt, now) : null;
            return new Declaration(version, settings, liveNodes, ended);
        }
    }

    public Declarations {
        all = List.copyOf(all);
        if (all.stream().mapToLong(each -> 1 + each.nodes().size()).sum() > MAX_ENTRIES) {
            throw new IllegalArgumentException("A schedule lists more than " + MAX_ENTRIES + " declarations and nodes");
        }
    }

    /** Adds the nodes of a declaration. An unknown declaration becomes the last one. */
    Declarations withDeclaration(Declaration ownDeclaration, Instant now) {
        if (all.stream()
                .anyMatch(
                        known -> known.matches(ownDeclaration) && known.nodes().containsAll(ownDeclaration.nodes()))) {
            return this;
        }
        List<Declaration> retained = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            Declaration known = all.get(i);
            Instant ended = known.endedAt();
            if (ended == null || (ended.plus(RETENTION).isAfter(now) && all.size() - i <= MAX_RETAINED)) {
                retained.add(
                        known.matches(ownDeclaration)
                                ? known.withNodes(
                                        Stream.concat(known.nodes().stream(), ownDeclaration.nodes().stream()), now)
                                : known);
            }
        }
        if (retained.stream().noneMatch(ownDeclaration::matches)) {
            retained.add(ownDeclaration);
        }
        return new Declarations(retained);
    }

    /** Removes the nodes whose incarnation is not live. */
    Declarations retainNodes(Predicate<String> isLive, Instant now) {
        return new Declarations(all.stream()
                .map(known -> known.withNodes(known.nodes().stream().filter(isLive), now))
                .toList());
    }

    boolean hasNode(Set<String> incarnations) {
        return all.stream().anyMatch(known -> !Collections.disjoint(known.nodes(), incarnations));
    }

    /** Returns whether exactly these nodes declare the schedule, all with the same declaration. */
    boolean isAgreedBy(Set<String> incarnations) {
        return activeDeclarations()
                .map(known -> Set.copyOf(known.nodes()))
                .toList()
                .equals(List.of(incarnations));
    }

    /**
     * Returns the declaration with live nodes that has the highest version. If the versions cannot be compared, returns the one that
     * appeared last.
     */
    Optional<Declaration> newest() {
        return activeDeclarations()
                .reduce((earlier, later) -> isHigher(earlier.version(), later.version()) ? earlier : later);
    }

    boolean isNewest(Declaration declaration) {
        return newest().filter(declaration::matches).isPresent();
    }

    private Stream<Declaration> activeDeclarations() {
        return all.stream().filter(known -> !known.nodes().isEmpty());
    }

    private static boolean isHigher(@Nullable String version, @Nullable String other) {
        return ApplicationVersion.of(version).isHigherThan(ApplicationVersion.of(other));
    }
}

package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeComponents;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.RecordCache;
import org.hatask.internal.coordination.store.SingleFlight;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;

/**
 * Caches the newest {@link Assignment}, which names the master of every partition, and writes the next assignment. Also caches the
 * candidates: the nodes that have a {@link Registration} as possible masters of partitions, each identified by a {@link Leader}. The
 * coordination thread (the {@link Loop}) owns the state.
 */
final class AssignmentWatch {

    private static final Duration RESTORE_PAUSE = Duration.ofMillis(100);

    private final CoordinationStore store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;
    private final Runnable assignmentChanged;
    private final RecordCache assignmentCache;
    private final RecordCache registrations;
    private final SingleFlight restoreWrite;
    private Assignment currentAssignment = Assignment.NONE;

    /** The version of the assignment's record. */
    private int version;

    /** Both callbacks are called on the loop. */
    AssignmentWatch(
            CoordinationStore store, ClusterState state, Runnable assignmentChanged, Runnable candidatesChanged) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.assignmentChanged = assignmentChanged;
        this.restoreWrite = new SingleFlight(loop);
        this.assignmentCache = new RecordCache(store, paths.groups(), false, this::refresh);
        this.registrations = new RecordCache(store, paths.leaders(), true, candidatesChanged);
    }

    /** Creates missing records and starts the caches, unless they are started already. */
    void start(StoreSession session) {
        if (!assignmentCache.isStarted()) {
            loop.onResult(session.createMissing(paths.persistent()), created -> {
                if (created.isDone()) {
                    assignmentCache.start();
                    registrations.start();
                }
            });
        }
    }

    void close() {
        assignmentCache.close();
        registrations.close();
    }

    // ---- the candidates

    boolean areCandidatesLoaded() {
        return registrations.isLoaded();
    }

    /** Returns whether any node is registered. A record without an owning session was not written by a node. */
    boolean hasCandidates() {
        return registrations.all().stream().anyMatch(entry -> entry.owner() != 0);
    }

    List<StoreRecord> registrationsOf(Node node) {
        return registrations.all().stream()
                .filter(entry -> leader(entry).filter(leader -> leader.is(node)).isPresent())
                .toList();
    }

    /** Returns an allocator for a hand-over or an operator command. */
    PartitionAllocator allocator(Assignment assignment) {
        return new PartitionAllocator(assignment, candidates(assignment), 0);
    }

    List<GroupCandidate> candidates(Assignment assignment) {
        ClusterView view = state.view();
        Map<String, Node> members =
                view.members().stream().collect(Collectors.toMap(Node::incarnation, node -> node, (a, b) -> a));
        List<GroupCandidate> candidates = new ArrayList<>();
        for (StoreRecord entry : registrations.all()) {
            Leader leader = leader(entry).orElse(null);
            if (leader == null || entry.owner() == 0) {
                store.problems().logInvalidRecord(entry, "was not written by a node of this cluster and is ignored");
                continue;
            }
            Node node = members.get(leader.incarnation());
            Map<String, Integer> groups = GroupRecordCodec.readGroups(entry.value());
            // A registered node that is not a member at the moment keeps its partitions, but receives no more.
            GroupCandidate candidate = new GroupCandidate(
                    leader,
                    node == null ? 1 : node.weight(),
                    node != null && node.mayBecomeMaster(),
                    node != null && !node.mayBecomeMaster(),
                    view.master() != null
                            && leader.incarnation().equals(view.master().incarnation()),
                    groups,
                    assignment.drained().keySet().stream()
                            .filter(group -> assignment.isDrained(group, leader.nodeId()))
                            .collect(Collectors.toSet()),
                    node == null ? Set.of() : avoidedGroups(node, groups.keySet()));
            candidates.add(
                    node == null
                            ? candidate
                            : candidate.drainedFor(node.missingLabels().groups().keySet()));
        }
        return preferFitNodes(preferNodesWithComponents(preferNodesWithLinks(candidates, members), members), members);
    }

    private static Set<String> avoidedGroups(Node node, Set<String> declared) {
        return node.marks().avoidsMastership() ? declared : node.components().failedGroups();
    }

    /** Excludes a node that asks for a hand-over from each group that a fit node can lead. */
    private static List<GroupCandidate> preferFitNodes(List<GroupCandidate> candidates, Map<String, Node> members) {
        Set<String> groupsWithFitNode = new HashSet<>();
        candidates.forEach(candidate -> candidate.groups().forEach((group, size) -> {
            if (candidate.mayBecomeMaster(group, size)
                    && !candidate.avoidedGroups().contains(group)) {
                groupsWithFitNode.add(group);
            }
        }));
        return candidates.stream()
                .map(candidate -> {
                    Node node = members.get(candidate.leader().incarnation());
                    return node == null || node.marks().handOver() == null
                            ? candidate
                            : candidate.drainedFor(groupsWithFitNode);
                })
                .toList();
    }

    /** Excludes a node from each group whose {@code @MasterOnly} beans fail or are missing there, if a better node can lead the group. */
    private static List<GroupCandidate> preferNodesWithComponents(
            List<GroupCandidate> candidates, Map<String, Node> members) {
        if (members.values().stream().map(Node::components).distinct().count() < 2) {
            return candidates;
        }
        IdentityHashMap<GroupCandidate, NodeComponents> components = new IdentityHashMap<>();
        candidates.forEach(
                candidate -> Optional.ofNullable(members.get(candidate.leader().incarnation()))
                        .ifPresent(node -> components.put(candidate, node.components())));
        return candidates.stream()
                .map(candidate -> {
                    NodeComponents own = components.get(candidate);
                    return candidate.drainedFor(candidate.groups().keySet().stream()
                            .filter(group -> own != null
                                    && components.entrySet().stream()
                                            .anyMatch(other -> other.getKey().mayBecomeMaster(group, 1)
                                                    && own.yieldsTo(other.getValue(), group)))
                            .collect(Collectors.toSet()));
                })
                .toList();
    }

    /**
     * Excludes a node that accepts no links from each group that a node with links can lead, because other nodes cannot call a master
     * without links.
     */
    private static List<GroupCandidate> preferNodesWithLinks(
            List<GroupCandidate> candidates, Map<String, Node> members) {
        Predicate<GroupCandidate> lacksLinks = candidate -> {
            Node node = members.get(candidate.leader().incarnation());
            return node != null && !node.acceptsLinks();
        };
        if (candidates.stream().noneMatch(lacksLinks)) {
            return candidates;
        }
        Set<String> groupsWithLinks = new HashSet<>();
        candidates.stream()
                .filter(lacksLinks.negate())
                .forEach(candidate -> candidate.groups().forEach((group, size) -> {
                    if (candidate.mayBecomeMaster(group, size)) {
                        groupsWithLinks.add(group);
                    }
                }));
        return candidates.stream()
                .map(candidate -> lacksLinks.test(candidate) ? candidate.drainedFor(groupsWithLinks) : candidate)
                .toList();
    }

    private Optional<Leader> leader(StoreRecord registration) {
        return GroupRecordCodec.parseLeader(
                registration.path().substring(paths.leaders().length() + 1));
    }

    // ---- the assignment

    Assignment currentAssignment() {
        return currentAssignment;
    }

    void refresh() {
        assignmentCache.get(paths.groups()).ifPresentOrElse(this::update, () -> update(Assignment.NONE, version));
    }

    private void update(StoreRecord entry) {
        Optional<Assignment> stored =
                entry.value().length == 0 ? Optional.of(Assignment.NONE) : GroupRecordCodec.read(entry.value());
        if (stored.isEmpty()) {
            store.problems().logInvalidRecord(entry, "cannot be read, and is replaced");
        }
        update(stored.orElse(Assignment.NONE), entry.version());
    }

    private void update(Assignment stored, int storedVersion) {
        version = storedVersion;
        if (currentAssignment.isNewerThan(stored)) {
            restore();
        } else if (stored.isNewerThan(currentAssignment) || !stored.groups().equals(currentAssignment.groups())) {
            // After a rollback, two different assignments can be equally new. All nodes then follow the store.
            currentAssignment = stored;
            state.setAssignment(stored);
            assignmentChanged.run();
        }
    }

    /**
     * Writes the assignment back after the store was emptied or rolled back. Otherwise a new node would find no masters, and would assign
     * the partitions a second time after becoming master of the cluster.
     */
    private void restore() {
        StoreSession session = store.session();
        if (session != null) {
            restoreWrite.run(
                    () -> write(session, currentAssignment, currentAssignment.with(currentAssignment.groups())),
                    written -> {
                        if (!written) {
                            loop.schedule(RESTORE_PAUSE, this::refresh);
                        }
                    });
        }
    }

    /**
     * Replaces {@code expected} by {@code next}. The write requires that {@code expected} is still the newest assignment, that every new
     * master is still registered, and that the additional guards hold.
     *
     * @return completes on the loop, with whether the write was confirmed; after a failed write the record has been read again
     */
    @SuppressWarnings("ReferenceEquality") // Every change replaces the object.
    CompletableFuture<Boolean> write(StoreSession session, Assignment expected, Assignment next, StoreWrite... guards) {
        if (expected != currentAssignment) {
            return CompletableFuture.completedFuture(false);
        }
        List<StoreWrite> writes = new ArrayList<>(List.of(guards));
        new HashSet<>(next.newMastersSince(currentAssignment).values())
                .forEach(master -> writes.add(StoreWrite.exists(paths.leader(master))));
        writes.add(StoreWrite.set(paths.groups(), GroupRecordCodec.write(next), version));
        int nextVersion = version + 1;
        return session.write(writes)
                .thenComposeAsync(response -> onWritten(session, response, next, nextVersion), loop);
    }

    private CompletableFuture<Boolean> onWritten(
            StoreSession session, StoreResponse response, Assignment next, int nextVersion) {
        if (response.isDone()) {
            update(next, nextVersion);
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<StoreResponse> created = response.result() == StoreResponse.ResultCode.MISSING
                ? session.createMissing(paths.persistent())
                : CompletableFuture.completedFuture(response);
        return created.thenCompose(any -> session.read(List.of(paths.groups())))
                .thenAcceptAsync(read -> Optional.ofNullable(read.recordAt(0)).ifPresent(this::update), loop)
                .thenApply(any -> false);
    }
}

package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.commands.OperatorCommandsWatch;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the operator commands for nodes that do not return, such as a drained pod that was deleted. A drain must survive the maintenance
 * of a server, so it is removed only after {@link #RETENTION}, or when more than {@link #MAX_ABSENT} such nodes are absent. The start of an
 * absence is stored, because the master changes with every deployment.
 *
 * <p>Runs on the coordination thread of the cluster's master, and has no state. Every write is a compare-and-set, and the next round
 * repeats a write that has failed.
 */
record AbsentNodeCleaner(CoordinationStore store, ClusterState state, AssignmentWatch assignments) {

    private static final Logger log = LoggerFactory.getLogger(AbsentNodeCleaner.class);
    private static final Duration RETENTION = Duration.ofDays(7);
    private static final int MAX_ABSENT = 50;

    void clean(StoreSession session) {
        ClusterView view = state.view();
        if (view.commands().absentSince().isEmpty()
                && namedNodes(view).stream().allMatch(id -> view.member(id).isPresent())) {
            return;
        }
        // The master's last heartbeat gives the store's time, so a master with a wrong clock cannot end a drain early.
        store.loop().onResult(session.read(List.of(store.paths().lease())), read -> {
            StoreRecord lease = read.recordAt(0);
            if (lease != null) {
                clean(session, lease.changedAt());
            }
        });
    }

    private void clean(StoreSession session, Instant now) {
        ClusterView view = state.view();
        if (!view.isJoined()) {
            return;
        }
        OperatorCommands commands = view.commands();
        Map<String, Instant> absentSince = new HashMap<>();
        namedNodes(view).stream()
                .filter(id -> view.member(id).isEmpty())
                .forEach(id -> absentSince.put(id, commands.absentSince().getOrDefault(id, now)));
        Set<String> expired = expired(absentSince, now);

        // An expired node keeps its entry until the next round, because the two writes can fail separately.
        OperatorCommands next = commands.withAbsentSince(absentSince);
        for (String id : expired) {
            next = next.withoutDrained(id);
            if (id.equals(nodeOfAppointedProcess(next))) {
                next = next.withAppointment(null);
            }
        }
        if (!expired.isEmpty()) {
            log.info(
                    "[{}] Removing the operator commands for nodes {}, which were dismissed or have not returned",
                    store.cluster(),
                    expired);
        }
        if (!next.equals(commands)) {
            var _ = session.write(
                    List.of(OperatorCommandsWatch.write(store.paths().assigned(), next)));
        }
        removeGroupDrains(session, view.assignment(), expired);
    }

    private static Set<String> namedNodes(ClusterView view) {
        Set<String> ids = new HashSet<>(view.commands().drained().keySet());
        view.assignment().drained().values().forEach(ids::addAll);
        String appointed = nodeOfAppointedProcess(view.commands());
        if (appointed != null) {
            ids.add(appointed);
        }
        return ids;
    }

    /** Returns the node of a promotion or demotion that ends with its process. The appointment of a static topology never expires. */
    private static @Nullable String nodeOfAppointedProcess(OperatorCommands commands) {
        OperatorCommands.Appointment appointment = commands.appointment();
        if (appointment == null) {
            return null;
        }
        return appointment.incarnation() != null
                ? appointment.nodeId()
                : appointment.demotedIncarnation() != null ? appointment.demoted() : null;
    }

    private static Set<String> expired(Map<String, Instant> absentSince, Instant now) {
        Set<String> expired = new TreeSet<>(absentSince.keySet());
        absentSince.entrySet().stream()
                .filter(entry -> !entry.getValue().equals(OperatorCommands.DISMISSED))
                .filter(entry -> entry.getValue().isAfter(now.minus(RETENTION)))
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(MAX_ABSENT)
                .forEach(entry -> expired.remove(entry.getKey()));
        return expired;
    }

    private void removeGroupDrains(StoreSession session, Assignment current, Set<String> expired) {
        Map<String, Set<String>> remaining = new HashMap<>();
        current.drained()
                .forEach((group, ids) -> ids.stream()
                        .filter(id -> !expired.contains(id))
                        .forEach(id -> remaining
                                .computeIfAbsent(group, any -> new TreeSet<>())
                                .add(id)));
        if (!remaining.equals(current.drained())) {
            var _ = assignments.write(session, current, current.withDrained(remaining));
        }
    }
}

package org.hatask.durable;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.cluster.Node;
import org.hatask.execute.TaskDefinition;
import org.hatask.execute.TaskRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns at the start of a node if one of its new tasks resembles a task that only other nodes or the store have, because that is probably
 * a rename without {@code formerNames}. Used by one thread.
 */
final class RenameCheck {

    private static final Logger log = LoggerFactory.getLogger(RenameCheck.class);

    private final TaskStore store;
    private final TaskRegistry registry;
    private final Set<String> reported = new HashSet<>();

    /** Tasks that were submitted before this time come from other nodes. */
    private @Nullable Instant started;

    RenameCheck(TaskStore store, TaskRegistry registry) {
        this.store = store;
        this.registry = registry;
    }

    void check(List<WaitingTasks> waiting, List<Node> members) {
        if (started == null) {
            started = store.now();
        }
        Map<String, Integer> signatures = new TreeMap<>();
        waiting.stream()
                .filter(kind -> !TaskRecord.isDormantSignature(kind.signature()))
                .forEach(kind -> signatures.put(kind.task(), kind.signature().hashCode()));
        members.stream().map(Node::tasks).filter(Objects::nonNull).forEach(signatures::putAll);
        signatures.forEach((name, signature) -> {
            if (registry.find(name).isEmpty() && !reported.contains(name)) {
                check(name, signature, members);
            }
        });
    }

    private void check(String old, int signature, List<Node> members) {
        Recurrence schedule =
                store.find(old, Schedules.KEY).map(TaskRecord::recurrence).orElse(null);
        if (schedule != null && schedule.declarations().movedTo() != null) {
            return;
        }
        registry.all().stream()
                .filter(task -> similarity(task, old, signature, schedule) > 0 && isNew(task, old, members))
                .max(Comparator.comparingInt(task -> similarity(task, old, signature, schedule)))
                .ifPresent(task -> {
                    reported.add(old);
                    log.warn(
                            "Task {} may be task {} under a new name, which this node does not have. {}. If it was renamed,"
                                    + " add formerNames = \"{}\" to its @HaTask",
                            task,
                            old,
                            schedule != null
                                    ? "They have separate schedules, and both run while nodes of both versions are alive"
                                    : "This node does not run the tasks that are stored under the other name",
                            old);
                });
    }

    /** Returns 0 for an unrelated task. Equal times or signatures count more than the same bean or method. */
    private static int similarity(TaskDefinition task, String old, int signature, @Nullable Recurrence schedule) {
        if (schedule != null ? !task.isPlanned() : !task.isDurable()) {
            return 0;
        }
        boolean same = schedule != null
                ? task.timings().equals(Objects.requireNonNullElse(schedule.declared(), schedule.timings()))
                : task.signature().hashCode() == signature;
        int dot = task.name().lastIndexOf('.');
        boolean related = dot > 0
                && (old.startsWith(task.name().substring(0, dot + 1))
                        || old.endsWith(task.name().substring(dot)));
        return (same ? 2 : 0) + (related ? 1 : 0);
    }

    /** Returns whether the version with the old name lacks the task. Without a node of that version, the store has to show it. */
    private boolean isNew(TaskDefinition task, String old, List<Node> members) {
        List<Map<String, Integer>> oldNodes = members.stream()
                .map(Node::tasks)
                .filter(Objects::nonNull)
                .filter(tasks -> tasks.containsKey(old))
                .toList();
        if (!oldNodes.isEmpty()) {
            return oldNodes.stream().allMatch(tasks -> task.names().stream().noneMatch(tasks::containsKey));
        }
        TaskQuery.Position start = new TaskQuery.Position(Objects.requireNonNull(started), "");
        return task.names().stream().allMatch(name -> store.list(new TaskQuery(name, Set.of(), start, 1))
                .isEmpty());
    }
}

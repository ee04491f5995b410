package org.hatask.internal.durable.claim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.StandbyException;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.EligibleNodes;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.UnreadableGroup;
import org.hatask.internal.durable.worker.AttemptRunner;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.text.Durations;

/**
 * Reviews the tasks that other nodes have {@linkplain Transitions#setAside set aside}. If this node can read the values, it returns the
 * task to its queue. Otherwise it adds itself to {@link TaskRecord#unreadableOn}, and never reads that task again. The reasons are in
 * {@code docs/development/decisions/durable-tasks.md}. One thread reviews, and owns the pause.
 */
public final class UnreadableTasks {

    /** How many returned tasks of one name may be due at a time. The claims of the nodes that cannot read these tasks must skip them. */
    private static final int MAX_RETURNED = 100;

    /** How many tasks are in memory at a time, because their arguments may be large. */
    private static final int CHUNK_SIZE = 20;

    /** After a change, the pauses between the reviews start at this length, and grow by it until they reach the longest pause. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(100);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    private final TaskStore store;
    private final ClusterState cluster;
    private final TaskRegistry registry;
    private final ClaimLoop claimLoop;
    private final String incarnation;
    private final BackgroundJobs jobs;
    private Duration pause = SHORTEST_PAUSE;

    public UnreadableTasks(
            TaskStore store, ClusterState cluster, TaskRegistry registry, ClaimLoop claimLoop, BackgroundJobs jobs) {
        this.store = store;
        this.cluster = cluster;
        this.registry = registry;
        this.claimLoop = claimLoop;
        this.jobs = jobs;
        incarnation = cluster.view().self().incarnation();
    }

    /** Returns whether every member that may execute the tasks of the group has failed to read them. */
    public static boolean hasNoReader(UnreadableGroup group, ClusterView view, TaskRegistry registry) {
        List<String> eligible = registry.find(group.task())
                .map(task -> EligibleNodes.all(view, task))
                .orElseGet(() -> view.members().stream().filter(node -> node.mayHaveTask(group.task())))
                .map(Node::incarnation)
                .toList();
        return !eligible.isEmpty() && group.unreadableOn().containsAll(eligible);
    }

    /** Reviews one page of each group. Does so less often while the reviews change nothing. */
    public void review() {
        List<UnreadableGroup> found = store.unreadableGroups();
        found.stream()
                .filter(group ->
                        !group.unreadableOn().contains(incarnation) && claimLoop.mayClaim(group.task(), cluster.view()))
                .collect(Collectors.groupingBy(UnreadableGroup::task))
                .forEach((name, groups) -> review(registry.find(name).orElseThrow(), groups));
        if (!found.isEmpty()) {
            jobs.runNextAfter(Job.REVIEW_UNREADABLE_TASKS, pause);
            pause = Durations.min(pause.plus(SHORTEST_PAUSE), LONGEST_PAUSE);
        }
    }

    private void review(TaskDefinition task, List<UnreadableGroup> groups) {
        List<TaskRecord> readable = new ArrayList<>();
        for (UnreadableGroup group : groups) {
            for (List<String> ids : Chunks.of(store.unreadable(group, MAX_RETURNED), CHUNK_SIZE)) {
                readable.addAll(setAsideUnlessReadable(task, ids));
            }
        }
        List<String> returned = readable.stream()
                .sorted(Comparator.comparing(TaskRecord::dueAt).thenComparing(TaskRecord::submittedAt))
                .limit(MAX_RETURNED)
                .filter(record -> record.dueAt().equals(StoredTimes.NEVER))
                .map(TaskRecord::id)
                .toList();
        for (List<String> ids : Chunks.of(returned, CHUNK_SIZE)) {
            // These tasks have already waited for their turn once.
            change(ids, stored -> Transitions.withDueTime(stored, stored.submittedAt()));
            claimLoop.announce(task.name());
        }
    }

    /** Returns the summaries of the readable tasks. */
    private List<TaskRecord> setAsideUnlessReadable(TaskDefinition task, List<String> ids) {
        List<TaskRecord> readable = new ArrayList<>();
        Map<String, String> problems = new HashMap<>();
        for (TaskRecord record : store.find(ids)) {
            findProblem(claimLoop.runner(), task, record)
                    .ifPresentOrElse(
                            problem -> problems.put(record.id(), problem), () -> readable.add(record.summary()));
        }
        if (!problems.isEmpty()) {
            Set<String> running = store.workers().incarnations();
            change(problems.keySet(), stored -> {
                // Forgetting the stopped nodes keeps the groups few.
                TaskRecord pruned = stored.edit(draft -> draft.unreadableOn.retainAll(running));
                return Transitions.setAside(pruned, incarnation, Objects.requireNonNull(problems.get(stored.id())));
            });
        }
        return readable;
    }

    /** Reads only the arguments and the context. The method alone determines the types of a checkpoint and of the results in a batch. */
    public static Optional<String> findProblem(AttemptRunner runner, TaskDefinition task, TaskRecord record) {
        try {
            runner.inputs().arguments(task, record);
            return Optional.empty();
        } catch (RuntimeException | Error e) {
            if (e.getCause() instanceof StandbyException) {
                return Optional.empty(); // A migration will exist when this node is promoted.
            }
            return Optional.of(
                    e instanceof CodecException
                            ? String.valueOf(e.getMessage())
                            : "deserializing the arguments failed with "
                                    + e.getClass().getName());
        }
    }

    private void change(Collection<String> ids, UnaryOperator<TaskRecord> rule) {
        if (!store.change(ids, stored -> stored.isUnreadable() ? rule.apply(stored) : stored)
                .isEmpty()) {
            pause = SHORTEST_PAUSE;
        }
    }
}

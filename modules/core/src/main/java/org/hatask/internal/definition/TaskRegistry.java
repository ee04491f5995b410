package org.hatask.internal.definition;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * The tasks of this node by name. The registry of a <em>client</em> holds the tasks that the client imports from another
 * application. Immutable.
 */
public final class TaskRegistry {

    private static final TaskRegistry EMPTY = new TaskRegistry(List.of());

    private final Map<String, TaskDefinition> tasks;
    private final boolean isClient;
    private final List<TaskLimit> limits;
    private final @Nullable TaskDefinition defaultFailureHandler;

    /** Creates a registry without {@code ha.limits} and {@code ha.durable.on-failure}. */
    public TaskRegistry(Collection<TaskDefinition> definitions) {
        this(definitions, Map.of(), null);
    }

    /**
     * @param definitions tasks with different names
     * @param configuredLimits {@code ha.limits}, by limit name
     * @param onFailure {@code ha.durable.on-failure}, or null
     * @throws InvalidTaskException if a limit, a {@code then} or a failure handler is invalid
     */
    public TaskRegistry(
            Collection<TaskDefinition> definitions,
            Map<String, LimitSettings> configuredLimits,
            @Nullable String onFailure) {
        Map<String, TaskDefinition> byName = new TreeMap<>();
        definitions.forEach(task -> byName.put(task.name(), task));
        this.tasks = Collections.unmodifiableMap(byName);
        this.isClient = definitions.stream().anyMatch(TaskDefinition::isImported);
        // The workers decide the limits, whose values may be only in their properties.
        this.limits = isClient ? List.of() : DeclaredLimits.of(byName.values(), configuredLimits);
        this.defaultFailureHandler = onFailure == null ? null : tasks.get(onFailure);
        new FollowUpCheck(this).check(onFailure);
    }

    /** Returns whether this node imports its tasks. */
    public boolean isClient() {
        return isClient;
    }

    /** Returns the tasks that this node announces to other nodes and executes. A client has none. */
    public TaskRegistry executable() {
        return isClient ? EMPTY : this;
    }

    /** Returns whether an imported task declares that the limit of the named task is ordered. */
    public boolean isOrderedByImport(String task) {
        TaskDefinition imported = isClient ? tasks.get(task) : null;
        TaskLimit own = imported == null ? null : imported.flow().limit();
        return own != null
                && all().stream()
                        .map(each -> each.flow().limit())
                        .anyMatch(limit ->
                                limit != null && limit.ordered() && limit.name().equals(own.name()));
    }

    /** Returns the task that {@code ha.durable.on-failure} names. */
    public Optional<TaskDefinition> defaultFailureHandler() {
        return Optional.ofNullable(defaultFailureHandler);
    }

    public Optional<TaskDefinition> find(String name) {
        return Optional.ofNullable(tasks.get(name));
    }

    /** Returns the limits that this node declares for its stored tasks, ordered by name. */
    public List<TaskLimit> limits() {
        return limits;
    }

    /** Returns all tasks, ordered by name. */
    public Collection<TaskDefinition> all() {
        return tasks.values();
    }

    /**
     * Returns the partition count of each group that a task uses. A group is a separate mastership, and each of its
     * partitions has one master.
     *
     * @param partitions the partition counts of the groups that have more than one partition
     */
    public Map<String, Integer> groups(Map<String, Integer> partitions) {
        return tasks.values().stream()
                .map(task -> task.placement().group())
                .filter(group -> !group.isEmpty())
                .distinct()
                .collect(Collectors.toMap(group -> group, group -> partitions.getOrDefault(group, 1)));
    }

    /**
     * Returns the declarations on which the nodes of a cluster must agree.
     *
     * @param partitions the partition counts of the groups that have more than one partition
     */
    public Placements placements(Map<String, Integer> partitions) {
        Map<String, String> placements = new TreeMap<>();
        all().forEach(task -> placements.put(task.name(), task.placement().text()));
        return new Placements(placements, groups(partitions));
    }

    /** Returns the signatures of all tasks by name. */
    public Map<String, String> signatures() {
        return all().stream()
                .collect(Collectors.toMap(
                        TaskDefinition::name, task -> task.signature().text()));
    }

    /** Returns how many runs of the task a node executes at once, or null if its method sets no limit. */
    public @Nullable NodeConcurrency concurrency(String name) {
        return find(name).map(task -> task.stored().concurrency()).orElse(null);
    }

    /** Returns the number of slots by name, for the stored tasks that do not use the shared slots. */
    public Map<String, Integer> ownSlots() {
        return all().stream()
                .filter(task -> task.flow().slots() > 0
                        && (task.isDurable() || task.schedule().isDeclared()))
                .collect(Collectors.toMap(
                        TaskDefinition::name, task -> task.flow().slots()));
    }

    /** Returns the names of the durable and the scheduled tasks, in alphabetical order. */
    public List<String> storedNames() {
        return all().stream()
                .filter(TaskDefinition::isStored)
                .map(TaskDefinition::name)
                .toList();
    }
}

package org.hatask.internal.durable.flow;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Determines the limits that apply in the cluster. The <em>declared</em> limits are those of this node and of all members, with the
 * strictest value of each attribute. The <em>effective</em> limits also contain the values that operators have stored. Thread-safe.
 *
 * <p>Two limits have the same name only while one version of the application applies that limit per key and another version does not.
 */
public final class ClusterLimits {

    private static final Comparator<TaskLimit> IDENTITY =
            Comparator.comparing(TaskLimit::name).thenComparing(TaskLimit::perKey);

    private final TaskStore store;
    private final TaskRegistry registry;
    private final Supplier<ClusterView> view;
    private final Runnable onChange;

    /** A client declares no limit, but must record the order of its submissions also while no worker is a member. */
    private final List<String> orderedImports;

    /** Guards the reads and writes of the overrides, so that an older read cannot replace a newer one. */
    private final ReentrantLock overridesLock = new ReentrantLock();

    /** Null before the first read. */
    private volatile @Nullable Map<String, LimitOverride> overrides;

    // Guarded by this object's monitor.
    private @Nullable ClusterView mergedView;
    private List<TaskLimit> declared;

    /** @param onChange runs after the overrides have changed, because more tasks may then be allowed to start */
    public ClusterLimits(TaskStore store, TaskRegistry registry, Supplier<ClusterView> view, Runnable onChange) {
        this.store = store;
        this.registry = registry;
        this.view = view;
        this.onChange = onChange;
        this.declared = registry.limits();
        this.orderedImports = registry.storedNames().stream()
                .filter(registry::isOrderedByImport)
                .toList();
    }

    /** Returns the declared limits, ordered by name. A node that has dropped out of the cluster keeps the last limits. */
    @SuppressWarnings("ReferenceEquality") // Every change replaces the view.
    public synchronized List<TaskLimit> declared() {
        ClusterView current = view.get();
        if (current != mergedView && current.isJoined()) {
            Map<TaskLimit, TaskLimit> merged = new TreeMap<>(IDENTITY);
            Stream.concat(
                            registry.limits().stream(),
                            current.members().stream().flatMap(node -> node.limits().stream()))
                    .forEach(limit -> merged.merge(limit, limit, ClusterLimits::strictest));
            declared = List.copyOf(merged.values());
            mergedView = current;
        }
        return declared;
    }

    private static TaskLimit strictest(TaskLimit one, TaskLimit other) {
        Set<String> tasks = new HashSet<>(one.tasks());
        tasks.addAll(other.tasks());
        return new TaskLimit(
                one.name(),
                tasks,
                Stream.of(one.concurrency(), other.concurrency())
                        .filter(concurrency -> concurrency > 0)
                        .min(Comparator.naturalOrder())
                        .orElse(0),
                Stream.of(one.rate(), other.rate())
                        .filter(Objects::nonNull)
                        .max(Comparator.comparing(Rate::interval).thenComparing(Rate::count))
                        .orElse(null),
                one.perKey(),
                one.ordered() || other.ordered());
    }

    /** Returns the effective limits, in the order of {@link #declared}. Does not read the store. */
    public List<TaskLimit> effective() {
        return withOverrides(declared());
    }

    private List<TaskLimit> withOverrides(List<TaskLimit> limits) {
        return limits.stream()
                .map(limit -> overrideOf(limit.name())
                        .map(override -> new TaskLimit(
                                limit.name(),
                                limit.tasks(),
                                Objects.requireNonNullElse(override.concurrency(), limit.concurrency()),
                                override.rate() != null ? override.rate() : limit.rate(),
                                limit.perKey(),
                                limit.ordered()))
                        .orElse(limit))
                .toList();
    }

    /** Returns the operator's values for a limit. */
    public Optional<LimitOverride> overrideOf(String name) {
        return Optional.ofNullable(overrides).map(all -> all.get(name));
    }

    /**
     * Stores an operator's values for a limit. They apply on this node at once, and on the other nodes after their next {@link #refresh}.
     *
     * @param override null to restore the declared values
     */
    public void override(String name, @Nullable LimitOverride override) {
        store.overrideLimit(name, override);
        readOverrides(store);
    }

    /** Reads the operators' values from the store. A cluster without limits causes no read. */
    public void refresh() {
        if (declared().isEmpty()) {
            overrides = null;
        } else {
            readOverrides(store.reserved());
        }
    }

    /** @param source the reserved view of the store for the worker's reads, and the store itself for those of an operator */
    private void readOverrides(TaskStore source) {
        overridesLock.lock();
        try {
            Map<String, LimitOverride> before = overrides;
            overrides = Map.copyOf(source.limitOverrides());
            if (before != null && !before.equals(overrides)) {
                onChange.run();
            }
        } finally {
            overridesLock.unlock();
        }
    }

    /** Returns the effective limits for a claim, and first reads the operators' values if this node has not read them yet. */
    public List<TaskLimit> forClaim() {
        List<TaskLimit> limits = declared();
        if (!limits.isEmpty() && overrides == null) {
            readOverrides(store.reserved());
        }
        return withOverrides(limits);
    }

    /** Returns whether this node has been a member, and therefore has the limits of the other members. */
    public synchronized boolean hasMemberLimits() {
        declared();
        return mergedView != null;
    }

    /** Returns those of the limits that list the task. */
    public static List<TaskLimit> applyingTo(String task, List<TaskLimit> limits) {
        return limits.isEmpty()
                ? limits
                : limits.stream().filter(limit -> limit.tasks().contains(task)).toList();
    }

    /** Returns whether a running task of this name can keep other tasks from starting. */
    public boolean countsRunningTasks(String task) {
        return applyingTo(task, effective()).stream().anyMatch(TaskLimit::countsRunningTasks);
    }

    /** Returns whether any member, or an interface that this node imports, keeps the tasks of this name in order. */
    public boolean isOrdered(String task) {
        return orderedImports.contains(task)
                || declared().stream()
                        .anyMatch(limit -> limit.ordered() && limit.tasks().contains(task));
    }

    /** Returns whether any member declares a limit for the tasks of this name. */
    public boolean isLimited(String task) {
        return declared().stream().anyMatch(limit -> limit.tasks().contains(task));
    }

    /** Returns the names of the tasks that {@linkplain #isOrdered are ordered}. */
    public List<String> orderedNames() {
        List<String> ofMembers = TaskLimit.tasksOf(declared().stream().filter(TaskLimit::ordered));
        return Stream.concat(ofMembers.stream(), orderedImports.stream())
                .distinct()
                .toList();
    }

    // Operators

    /** Returns the limits as this node declares them. */
    public List<TaskLimit> own() {
        return registry.limits();
    }

    /** Combines the limits with the given counts of the store. Does not read the store. */
    public List<LimitStatus> status(TaskCounts counts, Map<String, Long> dueCounts) {
        return declared().stream()
                .map(limit -> new LimitStatus(
                        limit,
                        withOverrides(List.of(limit)).get(0),
                        overrideOf(limit.name()).isPresent(),
                        view.get().members().stream().anyMatch(node -> disagrees(node, limit)),
                        limit.tasks().stream()
                                .mapToLong(task -> counts.byTask()
                                        .getOrDefault(task, Map.of())
                                        .getOrDefault(TaskState.RUNNING, 0L))
                                .sum(),
                        limit.tasks().stream()
                                .mapToLong(task -> dueCounts.getOrDefault(task, 0L))
                                .sum(),
                        counts.oldestDue(limit.tasks()::contains)))
                .toList();
    }

    private static boolean disagrees(Node node, TaskLimit merged) {
        Optional<TaskLimit> own = node.limits().stream()
                .filter(limit -> limit.name().equals(merged.name()))
                .findFirst();
        Set<String> limited = own.map(TaskLimit::tasks).orElse(Set.of());
        Map<String, Integer> tasks = Objects.requireNonNullElse(node.tasks(), Map.of());
        return merged.tasks().stream().anyMatch(task -> tasks.containsKey(task) && !limited.contains(task))
                || own.filter(limit -> !limit.equals(new TaskLimit(
                                merged.name(),
                                limited,
                                merged.concurrency(),
                                merged.rate(),
                                merged.perKey(),
                                merged.ordered())))
                        .isPresent();
    }

    /** Reads the operators' values for the limits that no member declares, ordered by name. */
    public Map<String, LimitOverride> unusedOverrides() {
        Map<String, LimitOverride> unused = new TreeMap<>(store.limitOverrides());
        declared().forEach(limit -> unused.remove(limit.name()));
        return unused;
    }

    /** Stores the given values of an operator, and keeps an earlier value for a null component. Returns the stored values. */
    public LimitOverride change(String name, LimitOverride values) {
        readOverrides(store);
        LimitOverride earlier = overrideOf(name).orElse(values);
        LimitOverride combined = new LimitOverride(
                values.concurrency() != null ? values.concurrency() : earlier.concurrency(),
                values.rate() != null ? values.rate() : earlier.rate());
        override(name, combined);
        return combined;
    }
}

package org.hatask.internal.durable.watch;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.attempt.ApplicationVersion;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.model.SampleStore.Item;

/**
 * Finds waiting tasks and schedules that this node cannot read, before they are due. {@code UnreadableTasks} gets a task only after its
 * claim.
 *
 * <p>A node takes a {@link WorkSample} at its start. The old version can store further work until it has gone, so the youngest member
 * that has a name takes another sample whenever a member leaves. The other members take none, because an old node need not read what the
 * new version stores. Later checks read only the reported rows, and take a new sample of a name when its row is gone or readable.
 *
 * <p>One thread checks; any thread may call the other methods.
 */
final class UnreadableWorkDetector {

    private final WorkSample sample;
    private final List<String> names;
    private final Supplier<ClusterView> view;
    private final Set<String> namesToSample = ConcurrentHashMap.newKeySet();
    private volatile Map<Item, String> problems = Map.of();

    /** @param names the names of this node's stored tasks */
    UnreadableWorkDetector(WorkSample sample, List<String> names, Supplier<ClusterView> view) {
        this.sample = sample;
        this.names = names;
        this.view = view;
        namesToSample.addAll(names);
    }

    /** Returns whether a check is needed now. Does not block. */
    boolean onViewChanged(ClusterView before, ClusterView after) {
        return !before.members().equals(after.members())
                && before.otherMembers().anyMatch(node -> after.otherMembers().noneMatch(node::isSameProcessAs))
                && namesToSample.addAll(names.stream()
                        .filter(name -> othersWith(name, after)
                                .allMatch(node -> Node.OLDEST_FIRST.compare(node, after.self()) < 0))
                        .toList());
    }

    /** Does not access the store unless a sample is due or a problem is known. After an exception, the next check does the same work. */
    void check() {
        Map<Item, String> found = new HashMap<>(sample.read(List.copyOf(problems.keySet())));
        problems.keySet().stream()
                .filter(item -> !found.containsKey(item))
                .forEach(item -> namesToSample.add(item.task()));
        Set<String> due = new HashSet<>(namesToSample);
        // A member that leaves during the sample requests the next one.
        namesToSample.removeAll(due);
        Node self = view.get().self();
        due.removeIf(name -> !executes(self, name));
        try {
            if (!due.isEmpty()) {
                Map<Item, String> sampled = sample.take(due::contains);
                // A reported row stays reported although newer rows have pushed it out of the sample.
                sampled.keySet().removeIf(item -> hasAlike(found.keySet(), item));
                found.putAll(sampled);
            }
        } catch (RuntimeException | Error e) {
            namesToSample.addAll(due);
            throw e;
        }
        problems = found;
    }

    private static boolean hasAlike(Collection<Item> items, Item item) {
        return items.stream().anyMatch(other -> other.task().equals(item.task()) && other.kind() == item.kind());
    }

    /** Returns the results of the last check, sorted by name. */
    List<UnreadableWork> unreadable() {
        ClusterView current = view.get();
        return problems.entrySet().stream()
                .map(problem -> new UnreadableWork(
                        problem.getKey(),
                        problem.getValue(),
                        hasNewerNode(problem.getKey().task(), current)))
                .sorted(Comparator.comparing(
                                (UnreadableWork work) -> work.item().task())
                        .thenComparing(work -> work.item().kind()))
                .toList();
    }

    private static boolean hasNewerNode(String task, ClusterView view) {
        ApplicationVersion own = ApplicationVersion.of(view.self().version());
        return othersWith(task, view)
                .anyMatch(node -> ApplicationVersion.of(node.version()).isHigherThan(own));
    }

    private static Stream<Node> othersWith(String task, ClusterView view) {
        return view.otherMembers().filter(node -> executes(node, task));
    }

    /** Ignores the role and the state of the node, because they can change at any time. */
    private static boolean executes(Node node, String task) {
        return node.acceptsTasks()
                && node.mayHaveTask(task)
                && node.missingLabels().ofTask(task).isEmpty();
    }
}

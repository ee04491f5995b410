package org.hatask.internal.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Labels} that are required but absent, for each task and group. Every node publishes the labels that it lacks by the
 * requirements of its own version of the application. Other nodes use that record instead of their own requirements, so a rolling update
 * can add, rename or remove labels together with the requirements.
 *
 * @param tasks the missing labels by task name; without empty sets
 * @param groups the missing labels by group name; without empty sets
 */
public record MissingLabels(Map<String, Set<String>> tasks, Map<String, Set<String>> groups) {

    public static final MissingLabels NONE = new MissingLabels(Map.of(), Map.of());

    public MissingLabels {
        tasks = sorted(tasks);
        groups = sorted(groups);
    }

    /** Sorts the entries, so that equal records serialize to equal bytes. A stored record may lack a map. */
    private static Map<String, Set<String>> sorted(@Nullable Map<String, Set<String>> labelsByName) {
        Map<String, Set<String>> sorted = new TreeMap<>();
        if (labelsByName != null) {
            labelsByName.forEach(
                    (name, labels) -> sorted.put(name, Collections.unmodifiableSet(new TreeSet<>(labels))));
        }
        sorted.values().removeIf(Set::isEmpty);
        return Collections.unmodifiableMap(sorted);
    }

    public Set<String> ofTask(String task) {
        return tasks.getOrDefault(task, Set.of());
    }

    public Set<String> ofGroup(String group) {
        return groups.getOrDefault(group, Set.of());
    }

    /** Returns whether all labels have a valid syntax. */
    public boolean hasValidLabels() {
        return Stream.concat(tasks.values().stream(), groups.values().stream())
                .flatMap(Set::stream)
                .allMatch(Labels::isValid);
    }

    /**
     * Returns whether a node has the labels for a task or a group for which all the other nodes lack a label.
     *
     * @param kind selects {@link #tasks()} or {@link #groups()}
     */
    public static boolean isIrreplaceable(
            Node node, List<Node> others, Function<MissingLabels, Map<String, Set<String>>> kind) {
        if (others.isEmpty()) {
            return false;
        }
        Set<String> names =
                new TreeSet<>(kind.apply(others.get(0).missingLabels()).keySet());
        others.forEach(
                other -> names.retainAll(kind.apply(other.missingLabels()).keySet()));
        return !kind.apply(node.missingLabels()).keySet().containsAll(names);
    }
}

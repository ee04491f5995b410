package org.hatask.internal.cluster;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The {@code @MasterOnly} beans (components) of a node, as published in its member record. The empty group name stands for the mastership
 * of the cluster.
 *
 * @param groups the group of each component, by bean name
 * @param failedGroups the groups with a component that has failed repeatedly on this node
 */
public record NodeComponents(Map<String, String> groups, Set<String> failedGroups) {

    public static final NodeComponents NONE = new NodeComponents(Map.of(), Set.of());

    public NodeComponents {
        // A stored record may lack these fields.
        // The copies reject nulls, and are sorted so that equal nodes have equal bytes.
        groups = groups == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(groups)));
        failedGroups = failedGroups == null ? Set.of() : Collections.unmodifiableSet(new TreeSet<>(failedGroups));
    }

    public boolean hasFailed(String group) {
        return failedGroups.contains(group);
    }

    /**
     * Returns whether this node leaves a group to the other node, which has not failed and, unless this node has failed, has additional
     * components of the group. The relation has no cycles, so one node always remains, even if a component fails everywhere.
     */
    public boolean yieldsTo(NodeComponents other, String group) {
        Set<String> own = namesIn(group);
        Set<String> others = other.namesIn(group);
        return !other.hasFailed(group) && (hasFailed(group) || (others.size() > own.size() && others.containsAll(own)));
    }

    private Set<String> namesIn(String group) {
        return groups.keySet().stream()
                .filter(name -> group.equals(groups.get(name)))
                .collect(Collectors.toSet());
    }
}

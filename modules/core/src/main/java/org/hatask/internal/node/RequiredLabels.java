package org.hatask.internal.node;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.hatask.Role;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;

/** Compares the labels that the application requires with the labels of this node. The startup thread uses an instance once. */
final class RequiredLabels {

    private final Node self;
    private final boolean standalone;
    private final Set<String> allLabels;
    private final Map<String, Set<String>> missingByTask = new HashMap<>();
    private final Map<String, Set<String>> missingByGroup = new HashMap<>();

    /** @param standalone whether no other node can exist. Such a node has every label, so that it executes every task */
    RequiredLabels(Node self, boolean standalone) {
        this.self = self;
        this.standalone = standalone;
        this.allLabels = new HashSet<>(self.labels());
    }

    RequiredLabels addTasks(Collection<TaskDefinition> tasks) {
        for (TaskDefinition task : tasks) {
            missingByTask.put(task.name(), missing(task.placement().requires()));
            if (task.placement().role() == Role.MASTER) {
                addForMaster(
                        "Task '" + task + "'",
                        task.placement().group(),
                        task.placement().requires());
            }
        }
        return this;
    }

    /**
     * Adds labels that the master of a group needs.
     *
     * @param subject names the task or the bean that requires the labels, at the start of a sentence
     * @param group empty for the master of the cluster
     * @throws InvalidTaskException if this node lacks a label and could become master of the cluster, whose election ignores labels
     */
    void addForMaster(String subject, String group, Set<String> required) {
        Set<String> missing = missing(required);
        if (!group.isEmpty()) {
            missingByGroup.computeIfAbsent(group, any -> new HashSet<>()).addAll(missing);
        } else if (!missing.isEmpty() && self.mayBecomeMaster()) {
            throw new InvalidTaskException(
                    subject + " runs on the master of the cluster and requires " + Labels.describe(missing)
                            + ", which node " + self.id() + " lacks although it may become that master.",
                    "Add to ha.node.labels, or set ha.node.master-eligible=false on this node. If the master is"
                            + " elected, you can set a group instead: only nodes with the labels become its master.");
        }
    }

    private Set<String> missing(Set<String> required) {
        if (standalone) {
            allLabels.addAll(required);
            return Set.of();
        }
        return Labels.missing(required, self);
    }

    /** Returns the node with the result of the comparison, for its member record. */
    Node node() {
        missingByTask.values().removeIf(Set::isEmpty);
        // Without the list, callers rely on this node's refusal.
        boolean fits = NodeTasks.fitsInRecord(missingByTask.keySet());
        return self.withLabels(allLabels)
                .withMissingLabels(new MissingLabels(fits ? missingByTask : Map.of(), missingByGroup));
    }
}

package org.hatask.internal.durable.transaction;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.Checkpoint.Change;
import org.jspecify.annotations.Nullable;

/**
 * Holds the changes of a checkpoint that wait for a commit. Only {@link #toList} visits all of them, so that a step costs the same after
 * any number of earlier steps. Thread-safe.
 */
final class PendingChanges {

    /** The steps and the latest value that a rollback drops together. */
    static final class Group {
        private final List<Change> steps = new ArrayList<>();
        private @Nullable Change value;
        private long lengthOfSteps;
    }

    private final SequencedSet<Group> groups = new LinkedHashSet<>();

    /** The group with the latest value is the last one. */
    private final SequencedSet<Group> groupsWithValue = new LinkedHashSet<>();

    private final Map<String, String> results = new HashMap<>();
    private long lengthOfSteps;

    /** The index after the children of the latest step that had any. */
    private int nextChild;

    synchronized void add(Group group, Change change) {
        groups.addLast(group);
        if (change.step() == null) {
            group.value = change;
            groupsWithValue.addLast(group);
            return;
        }
        long length = Checkpoint.lengthOfStep(change, nextChild);
        nextChild = change.children().isEmpty() ? nextChild : change.children().to();
        group.steps.add(change);
        group.lengthOfSteps += length;
        lengthOfSteps += length;
        results.put(change.step(), change.json());
    }

    /** Removes the group, and returns the changes that it still had. */
    synchronized List<Change> remove(Group group) {
        if (!groups.remove(group)) {
            return List.of();
        }
        groupsWithValue.remove(group);
        group.steps.forEach(step -> results.remove(step.step()));
        lengthOfSteps -= group.lengthOfSteps;
        return withValue(new ArrayList<>(group.steps), group.value);
    }

    synchronized void dropValues() {
        while (!groupsWithValue.isEmpty()) {
            groupsWithValue.removeLast().value = null;
        }
    }

    synchronized boolean isEmpty() {
        return groups.isEmpty();
    }

    synchronized @Nullable String resultOf(String step) {
        return results.get(step);
    }

    synchronized @Nullable Change latestValue() {
        return groupsWithValue.isEmpty() ? null : groupsWithValue.getLast().value;
    }

    /** Returns the characters that the steps will add to the checkpoint. */
    synchronized long lengthOfSteps() {
        return lengthOfSteps;
    }

    synchronized List<Change> toList() {
        List<Change> steps = new ArrayList<>();
        groups.forEach(group -> steps.addAll(group.steps));
        return withValue(steps, latestValue());
    }

    private static List<Change> withValue(List<Change> changes, @Nullable Change value) {
        if (value != null) {
            changes.add(value);
        }
        return changes;
    }
}

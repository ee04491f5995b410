package org.hatask.internal.durable.admin;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.model.WaitingTasks;

/**
 * Waiting tasks that no member of the cluster can execute, according to the task lists that the members publish. The tasks stay stored, and
 * run when a node with a matching task joins.
 *
 * @param task the name of the tasks
 * @param signature the signature of the task's method at the time of submission
 * @param waiting the number of tasks
 * @param why the reason, as a phrase for operators
 */
public record UnrunnableTasks(String task, String signature, long waiting, String why) {

    /**
     * Returns the waiting tasks that none of the members can execute. Without a member that accepts tasks the result is empty,
     * because no task list is available.
     */
    public static List<UnrunnableTasks> find(List<WaitingTasks> waitingTasks, List<Node> allMembers) {
        List<Node> members = allMembers.stream().filter(Node::acceptsTasks).toList();
        return waitingTasks.stream()
                .filter(variant -> !members.isEmpty() && members.stream().allMatch(cannotRun(variant)))
                .map(variant -> new UnrunnableTasks(
                        variant.task(), variant.signature(), variant.count(), why(variant, members)))
                .sorted(Comparator.comparing(UnrunnableTasks::task).thenComparing(UnrunnableTasks::signature))
                .toList();
    }

    private static Predicate<Node> cannotRun(WaitingTasks variant) {
        return node ->
                node.findIncompatibility(variant.task(), variant.signature()).isPresent();
    }

    private static String why(WaitingTasks variant, List<Node> members) {
        String nodesWithName = members.stream()
                .filter(node -> node.tasks() != null && node.tasks().containsKey(variant.task()))
                .map(Node::id)
                .collect(Collectors.joining(", "));
        return nodesWithName.isEmpty()
                ? "no node has a task of this name"
                : "the task has different parameter or return types on these nodes: " + nodesWithName;
    }
}

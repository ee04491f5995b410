package org.hatask.internal.dispatch;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.hatask.internal.attempt.TaskObserver.CallResult;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.Node;

/** Records the attempts of one {@link Execution} whose method was or may have been started. Not thread-safe. */
final class AttemptHistory {

    /** The incarnations of the nodes. An incarnation is the id of one run of a node. */
    private final Set<String> nodes = new HashSet<>();

    private int count;
    private CallResult lastResult = CallResult.NOT_RUN;

    void addFailure(Node node, CallResult result) {
        nodes.add(node.incarnation());
        count++;
        lastResult = result;
    }

    void addSuccess() {
        count++;
        lastResult = CallResult.SUCCEEDED;
    }

    int count() {
        return count;
    }

    /** Returns the number of the attempt that is in progress or comes next, starting at 1. */
    int currentNumber() {
        return count + 1;
    }

    CallResult lastResult() {
        return lastResult;
    }

    /** Returns whether an attempt on the node has failed or has an unknown outcome. */
    boolean hasTried(Node node) {
        return nodes.contains(node.incarnation());
    }

    /** Returns the incarnations of the tried nodes. */
    Set<String> triedNodes() {
        return Collections.unmodifiableSet(nodes);
    }

    List<Node> untried(List<Node> among) {
        return RoleRouter.filter(among, node -> !hasTried(node));
    }
}

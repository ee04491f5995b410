package org.hatask.internal.failure;

import java.util.List;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * What the dispatch asks before an attempt and tells of it afterwards. Thread-safe, never blocks, quick: it is on the way of
 * every call, local ones included.
 */
public interface NodeHealthGate {

    /**
     * Those of the nodes to which people have not forbidden work; may be none. The list itself when it is all of them. Whoever is
     * not among them is not asked, and no last resort either.
     */
    List<Node> withoutForcedOpen(List<Node> nodes);

    /**
     * Those of the nodes that may get work now; may be none. The list itself when it is all of them. A node whose share grows
     * is among them as often as is its share, so whoever asks uses that up: {@link #availableNodes} does not.
     */
    List<Node> admitNodes(List<Node> nodes);

    /** Those of the nodes that get work now or, with a growing share, now and then. To ask changes nothing. */
    List<Node> availableNodes(List<Node> nodes);

    /** Where to turn when none is fit: some of the nodes, and all of them rather than none. */
    List<Node> fallbackNodes(List<Node> nodes);

    /** What is thought of the node, and why. */
    NodeCondition condition(Node node);

    /**
     * An attempt is about to be made on a node that was chosen.
     *
     * @param anyway whether there is no other choice
     * @param now by the monotonic clock of the attempts' deadlines, in nanoseconds
     * @return null when the node gets no work just now after all; never null with {@code anyway}
     */
    @Nullable
    AttemptPermit startAttempt(Node node, Attempt attempt, boolean anyway, long now);

    /** An attempt under way. Ends once, by {@link #complete} or {@link #abandon}; whatever comes afterwards means nothing. */
    interface AttemptPermit {

        /**
         * It became this.
         *
         * @param now as at its beginning
         */
        void complete(Outcome outcome, long now);

        /** It came to nothing, and that tells nothing of the node. */
        void abandon();
    }
}

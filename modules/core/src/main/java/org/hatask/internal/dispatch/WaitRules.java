package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.LinkTransport;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether and how long a call waits for a node that can accept the call.
 *
 * @param electionWait the usual length of that wait
 * @param masterPolicy decides whether a call should wait for a master
 * @param missingMasters the masters for which calls have waited in vain
 * @param lastStop when a member was last seen stopping gracefully, on the monotonic clock; null if never. Calls then wait longer,
 *     because the member may be restarting
 * @param expectsLabelledNode whether a node with labels may join soon; see {@link LabelledNodeWatch}
 */
public record WaitRules(
        Duration electionWait,
        MasterWaitPolicy masterPolicy,
        MissingMasters missingMasters,
        Supplier<@Nullable Long> lastStop,
        Predicate<ClusterView> expectsLabelledNode) {

    /**
     * Returns rules that follow the changes of the cluster.
     *
     * @param manualElection whether only an operator appoints the master, so that there are no elections
     */
    public static WaitRules of(
            ClusterState cluster, LinkTransport links, Duration electionWait, boolean manualElection) {
        AtomicReference<@Nullable Long> lastStop = new AtomicReference<>();
        LabelledNodeWatch labelledNodes = new LabelledNodeWatch(electionWait, System::nanoTime);
        cluster.addListener((before, after) -> {
            if (Stream.concat(before.members().stream(), after.members().stream())
                    .anyMatch(Node::stops)) {
                lastStop.set(System.nanoTime());
            }
            labelledNodes.update(after);
        });
        MasterWaitPolicy policy = manualElection
                ? MasterWaitPolicy.manual(
                        node -> !node.isSameProcessAs(cluster.view().self()) && links.isGone(node))
                : MasterWaitPolicy.ELECTED;
        return new WaitRules(
                electionWait, policy, new MissingMasters(electionWait), lastStop::get, labelledNodes::expectsNode);
    }
}

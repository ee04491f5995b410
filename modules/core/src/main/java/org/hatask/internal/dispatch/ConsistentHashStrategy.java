package org.hatask.internal.dispatch;

import java.util.Objects;
import org.hatask.internal.cluster.Node;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/**
 * Chooses the same node for all calls with the same {@code @TaskKey} argument (the key), by {@linkplain Rendezvous
 * rendezvous hashing} with weights (Schindelhauer and Schomaker). When a node is lost, only its keys move, each to its
 * second choice. A node that restarts with the same id gets its keys back.
 *
 * <p>All nodes must compute the same scores on any JVM, so this class uses {@link StrictMath}.
 */
final class ConsistentHashStrategy implements ReactorServiceInstanceLoadBalancer {

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        BalancedCall call = BalancedCall.of(request);
        long hash = Rendezvous.hash(Objects.requireNonNullElse(call.key(), ""));
        Node highest = call.nodes().get(0);
        double highestScore = Double.NEGATIVE_INFINITY;
        for (Node node : call.nodes()) {
            double score = score(hash, node);
            // Candidates are ordered by id, so all nodes break a tie in the same way.
            if (score > highestScore) {
                highestScore = score;
                highest = node;
            }
        }
        return CandidateInstance.response(highest);
    }

    static double score(long keyHash, Node node) {
        long mixed = Rendezvous.score(keyHash, node.id());
        // Map the top 53 bits to a number strictly between 0 and 1. With the formula below, the chance of a node to
        // have the highest score is proportional to its weight.
        double uniform = ((mixed >>> 11) + 0.5) * 0x1p-53;
        return node.weight() / -StrictMath.log(uniform);
    }
}

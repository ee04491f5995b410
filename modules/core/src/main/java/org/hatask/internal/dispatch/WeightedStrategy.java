package org.hatask.internal.dispatch;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.cluster.Node;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/**
 * Implements the smooth weighted round robin of nginx. Before every choice, each candidate gains its weight as credit.
 * The candidate with the most credit is chosen, and loses the sum of all weights. The credits of a task are guarded by
 * the monitor of their map.
 */
final class WeightedStrategy implements ReactorServiceInstanceLoadBalancer {

    private final Map<String, Map<String, Long>> creditsByTask = new ConcurrentHashMap<>();

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        BalancedCall call = BalancedCall.of(request);
        Map<String, Long> credits = creditsByTask.computeIfAbsent(call.taskName(), name -> new HashMap<>());
        synchronized (credits) {
            return CandidateInstance.response(choose(credits, call.nodes()));
        }
    }

    private static Node choose(Map<String, Long> credits, List<Node> candidates) {
        Node chosen = candidates.get(0);
        long highestCredit = Long.MIN_VALUE;
        long totalWeight = 0;
        for (Node node : candidates) {
            long credit = credits.merge(node.incarnation(), (long) node.weight(), Long::sum);
            totalWeight += node.weight();
            if (credit > highestCredit) {
                highestCredit = credit;
                chosen = node;
            }
        }
        credits.merge(chosen.incarnation(), -totalWeight, Long::sum);
        if (credits.size() > 2 * candidates.size() + 16) {
            // Most entries belong to incarnations that have left the cluster.
            Set<String> present = new HashSet<>();
            candidates.forEach(node -> present.add(node.incarnation()));
            credits.keySet().retainAll(present);
        }
        return chosen;
    }
}

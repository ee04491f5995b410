package org.hatask.internal.balance;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.Balance;
import org.hatask.HaException;
import org.hatask.internal.cluster.Node;
import org.hatask.spi.CandidateRequest;
import org.hatask.spi.CandidateSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;

/** Presents a call and its candidate nodes to Spring Cloud LoadBalancer. */
record BalancedCall(String task, Balance balance, @Nullable String key, List<Node> nodes) implements CandidateRequest {

    static BalancedCall of(Request<?> request) {
        return (BalancedCall) Objects.requireNonNull(request.getContext());
    }

    @Override
    public List<ServiceInstance> candidates() {
        return nodes.stream().map(BalancedCall::toInstance).toList();
    }

    private static ServiceInstance toInstance(Node node) {
        URI uri = node.uri();
        String weight = Integer.toString(node.weight());
        String zone = node.zone();
        Map<String, String> metadata = zone == null ? Map.of("weight", weight) : Map.of("weight", weight, "zone", zone);
        boolean secure = "https".equals(uri.getScheme());
        return new DefaultServiceInstance(
                node.id(), CandidateSupplier.SERVICE_ID, uri.getHost(), uri.getPort(), secure, metadata);
    }

    /** Finds the candidate by its id, because a supplier may have copied the instance, or kept it from an earlier call. */
    Node resolve(ServiceInstance instance) {
        for (Node node : nodes) {
            if (node.id().equals(instance.getInstanceId())) {
                return node;
            }
        }
        throw new HaException("The load balancer for 'ha-task' chose the instance " + instance.getInstanceId()
                + ", which is not a candidate for task " + task + ", so the call fails."
                + " Choose among the instances that a CandidateSupplier returns for the request.");
    }
}

package org.hatask.internal.balance;

import java.net.URI;
import java.util.Map;
import org.hatask.internal.cluster.Node;
import org.springframework.cloud.client.ServiceInstance;

/**
 * Presents a node to Spring Cloud LoadBalancer. Two instances are equal if they have the same incarnation, which is one
 * run of a node from its start to its stop. A strategy's state for a node therefore survives a change of the node's
 * published details, but not a restart.
 */
public record CandidateInstance(Node node) implements ServiceInstance {

    @Override
    public String getInstanceId() {
        return node.id();
    }

    @Override
    public String getServiceId() {
        return LoadBalancerNodeChooser.SERVICE_ID;
    }

    @Override
    public String getHost() {
        return node.uri().getHost();
    }

    @Override
    public int getPort() {
        return node.uri().getPort();
    }

    @Override
    public boolean isSecure() {
        return "https".equals(node.uri().getScheme());
    }

    @Override
    public URI getUri() {
        return node.uri();
    }

    /** Returns the entry {@code weight}, and {@code zone} if the node has a zone. */
    @Override
    public Map<String, String> getMetadata() {
        String weight = Integer.toString(node.weight());
        String zone = node.zone();
        return zone == null ? Map.of("weight", weight) : Map.of("weight", weight, "zone", zone);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CandidateInstance that && node.incarnation().equals(that.node.incarnation());
    }

    @Override
    public int hashCode() {
        return node.incarnation().hashCode();
    }

    @Override
    public String toString() {
        return node.toString();
    }
}

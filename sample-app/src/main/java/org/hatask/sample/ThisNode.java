package org.hatask.sample;

import org.hatask.HaCluster;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** Provides the id of the local node. Falls back to a property in slice tests, which have no cluster. */
@Component
public class ThisNode {

    private final ObjectProvider<HaCluster> cluster;
    private final String configuredId;

    ThisNode(ObjectProvider<HaCluster> cluster, @Value("${ha.node.id:local}") String configuredId) {
        this.cluster = cluster;
        this.configuredId = configuredId;
    }

    public String id() {
        HaCluster known = cluster.getIfAvailable();
        return known == null ? configuredId : known.self().id();
    }
}

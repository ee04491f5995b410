package org.hatask.internal.autoconfigure;

import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.lifecycle.MasterRole;
import org.hatask.internal.lifecycle.NodeLifecycle;
import org.hatask.internal.link.MemoryNetwork;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Configures a standalone node ({@code ha.enabled=false}), which is a cluster of its own. The usual engine runs, but
 * the coordination store and the network are replaced by versions in memory. Cluster tests supply these
 * two beans themselves and share them between several nodes.
 */
@AutoConfiguration(before = {HaCoordinationAutoConfiguration.class, HaLinkAutoConfiguration.class})
@ConditionalOnProperty(prefix = "ha", name = "enabled", havingValue = "false")
@EnableConfigurationProperties(HaProperties.class)
public class HaLoneNodeAutoConfiguration {

    @Bean
    MemoryServer haMemoryServer() {
        return new MemoryServer();
    }

    @Bean
    MemoryNetwork haMemoryNetwork() {
        return new MemoryNetwork();
    }

    @Bean
    LoneNodeStart haLoneNodeStart(ClusterState cluster, MasterRole role, MemoryStore store, NodeLifecycle node) {
        return new LoneNodeStart(cluster, role, store.loop());
    }

    /** Makes the {@code @MasterOnly} beans run when the startup has finished, as ordinary beans do. */
    @Bean
    ApplicationListener<ContextRefreshedEvent> haLoneNodeComponents(
            MasterComponents components, ApplicationContext context) {
        return event -> {
            if (event.getApplicationContext() == context) {
                components.awaitStart();
            }
        };
    }
}

package org.hatask.internal.autoconfigure;

import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.link.MemoryNetwork;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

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
}

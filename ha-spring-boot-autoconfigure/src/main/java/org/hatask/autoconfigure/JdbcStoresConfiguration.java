package org.hatask.autoconfigure;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.store.JdbcStores;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** Declares {@link JdbcStores}. Its creation waits for the application's migrations, so only a node with such a store requests it. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.jdbc.core.JdbcTemplate")
class JdbcStoresConfiguration {

    @Bean
    @Lazy
    @DependsOnDatabaseInitialization
    JdbcStores haJdbcStores(HaProperties properties, ConfigurableApplicationContext context) {
        return new JdbcStores(properties, context);
    }
}

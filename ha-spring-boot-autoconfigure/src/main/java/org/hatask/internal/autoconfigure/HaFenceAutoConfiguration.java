package org.hatask.internal.autoconfigure;

import javax.sql.DataSource;
import org.hatask.HaCluster;
import org.hatask.internal.jdbc.fence.JdbcFence;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** The fence in the application's database. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
@ConditionalOnClass(name = "org.springframework.jdbc.core.JdbcTemplate")
@ConditionalOnSingleCandidate(DataSource.class)
@EnableConfigurationProperties(HaProperties.class)
public class HaFenceAutoConfiguration {

    /** Made when somebody injects it: nobody else's database gets a table or must be there at the start. */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    @DependsOnDatabaseInitialization
    JdbcFence haFence(
            DataSource dataSource,
            HaProperties properties,
            Environment environment,
            ListableBeanFactory beans,
            ObjectProvider<HaCluster> cluster) {
        return new JdbcFence(
                dataSource,
                properties.fence().table(),
                ClusterName.of(properties, environment, beans).value(),
                properties.enabled() ? null : () -> epoch(cluster.getIfAvailable()));
    }

    private static long epoch(@Nullable HaCluster cluster) {
        return cluster == null ? JdbcFence.NO_CLUSTER : cluster.epoch().orElse(JdbcFence.NO_CLUSTER);
    }
}

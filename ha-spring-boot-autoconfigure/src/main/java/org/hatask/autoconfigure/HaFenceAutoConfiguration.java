package org.hatask.autoconfigure;

import javax.sql.DataSource;
import org.hatask.HaCluster;
import org.hatask.JdbcFence;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.store.ClusterName;
import org.hatask.internal.autoconfigure.store.JdbcStores;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.fence.TableFence;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * Configures the {@link JdbcFence} in the application's database. A fence rejects the writes of a former master, by
 * comparing the epoch, a number that increases with every new master.
 *
 * <p>Applies if Spring JDBC is on the class path, and declares a {@link JdbcFence.Factory}. Also declares a fence for
 * the only or primary data source, unless the application has its own fence.
 */
@AutoConfiguration(
        // Spring Boot 3 and 4 have these classes in different packages.
        afterName = {
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
@ConditionalOnClass(name = "org.springframework.jdbc.core.JdbcTemplate")
@Import(HaPropertiesConfiguration.class)
public class HaFenceAutoConfiguration {

    @Bean
    JdbcFence.Factory haFenceFactory(
            HaProperties properties, ObjectProvider<HaCluster> cluster, ApplicationContext context) {
        Schema schema = new Schema(properties.jdbc().tablePrefix(), JdbcStores.schemaMode(properties, context));
        // Only a standalone node (ha.standalone=true) gets the supplier.
        // Its epochs are unrelated to those of a real cluster, so the fence must recognize them
        // and use NO_CLUSTER instead. In a cluster, the fence uses the epoch of the running task.
        return (dataSource, defaultFenceName) -> new TableFence(
                dataSource,
                schema,
                defaultFenceName,
                properties.standalone() ? () -> standaloneEpoch(cluster.getIfAvailable()) : null);
    }

    /**
     * Creates the default fence, which has the cluster's name. The bean is lazy, so that an application without a fence
     * needs no table and no database at startup.
     */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(DataSource.class)
    @DependsOnDatabaseInitialization
    JdbcFence haFence(
            JdbcFence.Factory fenceFactory,
            DataSource dataSource,
            HaProperties properties,
            ApplicationContext context) {
        return fenceFactory.create(dataSource, ClusterName.of(properties, context));
    }

    private static long standaloneEpoch(@Nullable HaCluster cluster) {
        return cluster == null ? JdbcFence.NO_CLUSTER : cluster.epoch().orElse(JdbcFence.NO_CLUSTER);
    }
}

package org.hatask.autoconfigure;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.TaskStoreProperties;
import org.hatask.internal.autoconfigure.store.JdbcStores;
import org.hatask.internal.durable.DurableStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * Configures the task store, which keeps durable tasks and schedules in the application's database.
 *
 * <p>The node has a task store with {@code ha.task-store.type=jdbc}, which is the default with {@code
 * ha.coordination.type=jdbc}. The store is created after the application's database migrations have run.
 */
@AutoConfiguration
@Import({HaPropertiesConfiguration.class, JdbcStoresConfiguration.class})
public class HaTaskStoreAutoConfiguration {

    /** Returns null if the node stores no tasks. The bean is lazy, because an application without durable tasks needs no store. */
    @Bean
    @Lazy
    @Nullable
    DurableStore haTaskStore(HaProperties properties, BeanFactory beans) {
        return properties.hasTaskStore()
                ? JdbcStores.require("ha.task-store.type", beans).tasks()
                : null;
    }

    /** Creates a store that the application has selected explicitly, so that its errors stop the startup. */
    @Bean
    SmartInitializingSingleton haTaskStoreCheck(HaProperties properties, BeanFactory beans) {
        return () -> {
            if (properties.taskStore().type() == TaskStoreProperties.TaskStoreType.JDBC) {
                beans.getBean(JdbcStores.TASK_STORE_BEAN);
            }
        };
    }
}

package org.hatask.internal.autoconfigure;

import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/** Configures the store for durable tasks, which are calls that are stored before execution. */
@AutoConfiguration
@EnableConfigurationProperties(HaProperties.class)
@Import(JdbcStores.Declaration.class)
public class HaTaskStoreAutoConfiguration {

    static final String STORE_BEAN = "haTaskStore";

    /** Returns null if the node stores no tasks. The bean is lazy, because an application without durable tasks needs no store. */
    @Bean
    @Lazy
    @Nullable
    TaskStore haTaskStore(HaProperties properties, BeanFactory beans) {
        return properties.hasTaskStore()
                ? JdbcStores.require("ha.task-store.type", beans).tasks()
                : null;
    }

    /** Creates a store that the application has selected explicitly, so that its errors stop the startup. */
    @Bean
    SmartInitializingSingleton haTaskStoreCheck(HaProperties properties, BeanFactory beans) {
        return () -> {
            if (properties.taskStore().type() == HaProperties.TaskStoreProperties.TaskStoreType.JDBC) {
                beans.getBean(STORE_BEAN);
            }
        };
    }
}

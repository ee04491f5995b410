package org.hatask.integration;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.test.context.TestPropertySource;

/**
 * Gives the nodes of a {@link org.hatask.test.HaClusterTest} the SQL task store, and the endpoint for a {@link
 * TaskOperator}. Each cluster has its own H2 database, unless the test sets {@code spring.datasource.url}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Boot.ImportDataSource
@ImportAutoConfiguration({HaTaskStoreAutoConfiguration.class, HaEndpointAutoConfiguration.class})
@TestPropertySource(properties = {"ha.task-store.type=jdbc", "management.endpoints.web.exposure.include=ha"})
public @interface TasksInH2 {}

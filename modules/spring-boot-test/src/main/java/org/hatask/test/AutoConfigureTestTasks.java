package org.hatask.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;

/**
 * Provides the bean {@link TestTasks} in a {@code @SpringBootTest}, or in a slice test such as {@code @DataJpaTest}. Durable tasks and
 * schedules then run only when the test runs them. Direct tasks run when they are called.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ImportAutoConfiguration
@Import(TestTasks.class)
public @interface AutoConfigureTestTasks {}

package org.hatask.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A test class whose tests have a cluster: several nodes of the application in this process, which find each other in memory and nobody
 * else. A test takes it as a parameter of type {@link HaTestCluster}, and has one of its own; who takes it in {@code @BeforeAll}, or in the
 * constructor of a test with {@code Lifecycle.PER_CLASS}, has it for all.
 *
 * <p>The application is found, and each node's context made, as for {@code @SpringBootTest} with a mock web environment:
 * {@code @ActiveProfiles}, {@code @TestPropertySource}, {@code @Import}, {@code @TestConfiguration} and the like count for every node.
 * The test itself is on no node: injected fields, {@code @Sql} and the like are refused with what to write instead.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(HaClusterExtension.class)
public @interface HaClusterTest {

    /** How many nodes there are: {@code n1}, {@code n2} and so on. The last one starts first, and so leads. 0 where the test {@linkplain HaTestCluster#add adds} all. */
    int nodes() default 3;

    /** The configuration of the application; empty to look for it as {@code @SpringBootTest} does. */
    Class<?>[] classes() default {};

    /** Properties of every node, as {@code name=value}. */
    String[] properties() default {};
}

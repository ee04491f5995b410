package org.hatask.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a JUnit test against several nodes of the application in one JVM. The nodes coordinate and communicate in memory, so the test
 * needs no ZooKeeper server and no network. Durable tasks are stored through the application's data source, as in production.
 *
 * <pre>
 * &#64;HaClusterTest(nodes = 3)
 * class ReportsTest {
 *     &#64;Test
 *     void survivesTheLossOfTheMaster(HaTestCluster cluster) {
 *         cluster.killMaster();
 *         assertThat(cluster.master().bean(Reports.class).render()).isNotNull();
 *     }
 * }
 * </pre>
 *
 * <p>A test method with a {@link HaTestCluster} parameter gets a new cluster. To share one cluster among all tests of a class, declare
 * the parameter in a {@code @BeforeAll} method, or in the constructor of a class with {@code Lifecycle.PER_CLASS}.
 *
 * <p>Each node's context is created as for {@code @SpringBootTest} with a mock web environment. Annotations such as
 * {@code @ActiveProfiles}, {@code @TestPropertySource}, {@code @Import} and {@code @TestConfiguration} apply to every node.
 * So does {@code @DynamicPropertySource}. {@code @MockitoBean} with {@code types} on the test class gives each node its own mocks.
 *
 * <p>The test instance belongs to no node. Injected fields, {@code @Sql} and similar annotations therefore fail the test, with a
 * message that names the alternative.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(HaClusterExtension.class)
public @interface HaClusterTest {

    /**
     * Sets the number of nodes, which are named {@code n1}, {@code n2} and so on. The last node starts first and therefore becomes the
     * master. Use 0 if the test {@linkplain HaTestCluster#add adds} all nodes itself.
     */
    int nodes() default 3;

    /** Lists the configuration classes of the application. By default they are detected as for {@code @SpringBootTest}. */
    Class<?>[] classes() default {};

    /** Lists properties for every node, each in the form {@code name=value}. */
    String[] properties() default {};

    /**
     * Lists applications that {@linkplain org.hatask.ImportHaTasks import} the tasks, each by its configuration class. Each gets one
     * further node, named {@code c1}, {@code c2} and so on, which starts after the workers. {@link #classes} then names the workers.
     *
     * <p>All applications share the class path and the database. So the component scan of a client must not find the implementations of
     * its imports. Only the first node runs Spring Boot's SQL scripts; Hibernate then adds the tables of the other applications.
     */
    Class<?>[] clients() default {};

    /**
     * Lists properties for the {@link #clients}, each in the form {@code name=value}. They override {@link #properties}. Use
     * {@code spring.config.name}, for example, if a client must not read the {@code application.properties} of the workers.
     */
    String[] clientProperties() default {};

    /**
     * Lists the labels ({@code ha.node.labels}) of single nodes, each in the form {@code n1=gpu,eu}. A node keeps its labels when it is
     * restarted. The id may also belong to a node that the test {@linkplain HaTestCluster#add adds}.
     */
    String[] labels() default {};
}

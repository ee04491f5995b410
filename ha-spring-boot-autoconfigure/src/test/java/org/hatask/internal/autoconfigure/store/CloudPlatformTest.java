package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.hatask.HaCluster;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.support.Extended;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.support.TestPropertySourceUtils;

/** The defaults for development stop the start on a cloud platform, where every instance would be a cluster of its own. */
class CloudPlatformTest {

    private static final String KUBERNETES = "spring.main.cloud-platform=kubernetes";

    @TempDir
    Path directory;

    private ApplicationContextRunner node() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        HaAutoConfiguration.class,
                        HaCoordinationAutoConfiguration.class,
                        HaTaskStoreAutoConfiguration.class))
                .withPropertyValues(
                        "ha.zookeeper.embedded.port=" + FreePorts.one(), "ha.zookeeper.embedded.data-dir=" + directory);
    }

    private ApplicationContextRunner nodeWithDatabase(String url) {
        return node().withBean(DriverManagerDataSource.class, () -> new DriverManagerDataSource(url));
    }

    @ParameterizedTest
    @ValueSource(strings = {KUBERNETES, "DYNO=web.1", "VCAP_APPLICATION={}"})
    void theDevelopmentServerStopsTheStartBeforeAKeyIsWritten(String platform) {
        node().withPropertyValues(platform)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("would use a development ZooKeeper")
                        .hasStackTraceContaining("ha.coordination.type=jdbc"));

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void anEmbeddedDatabaseStopsTheStart() {
        ApplicationContextRunner node =
                nodeWithDatabase("jdbc:h2:mem:cloud-platform").withPropertyValues(KUBERNETES);

        node.withPropertyValues("ha.coordination.type=jdbc")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("the embedded database jdbc:h2:mem:cloud-platform"));
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(HaTaskStoreAutoConfiguration.class))
                .withBean(
                        DriverManagerDataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:cloud-platform"))
                .withPropertyValues(KUBERNETES, "ha.task-store.type=jdbc")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("durable tasks would be lost"));
    }

    @Test
    void aStoreBehindASidecarNeedsAConfiguredKey() {
        node().withPropertyValues(KUBERNETES, "ha.zookeeper.connect-string=127.0.0.1:" + FreePorts.one())
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("A secret is missing"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ha.coordination.single-machine=true", "ha.standalone=true", "spring.main.cloud-platform=none"})
    @Extended
    void theUserCanAskForASingleMachine(String property) {
        node().withPropertyValues("DYNO=web.1", property)
                .run(context -> assertThat(context).hasSingleBean(HaCluster.class));
    }

    @Test
    void aSpringBootTestOnThePlatformMayUseTheDevelopmentServer() {
        node().withSystemProperties("DYNO=ci.1")
                .withInitializer(context ->
                        TestPropertySourceUtils.addInlinedPropertiesToEnvironment(context, "ha.standalone=false"))
                .run(context -> assertThat(context).hasSingleBean(HaCluster.class));
    }
}

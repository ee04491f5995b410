package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.integration.TestNodes;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.SecretCheck;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.support.Extended;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;

/** Tests how a node obtains the cluster key when no key is configured, and which stores a configured key allows. */
@ExtendWith(OutputCaptureExtension.class)
class ClusterKeyLookupTest {

    @Configuration(proxyBeanMethods = false)
    @EnableConfigurationProperties(HaProperties.class)
    static class Settings {}

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({HaAutoConfiguration.class, HaCoordinationAutoConfiguration.class})
    static class Application {}

    @TempDir
    Path directory;

    private byte[] keyOfMachine(Path dataDir) {
        List<byte[]> found = new ArrayList<>();
        new ApplicationContextRunner()
                .withUserConfiguration(Settings.class)
                .withPropertyValues("ha.zookeeper.embedded.data-dir=" + dataDir)
                .run(context -> {
                    ClusterKeys keys = ClusterKeyLookup.find(
                            context.getBean(HaProperties.class).security(),
                            CoordinationServer.endpoint(context.getBean(HaProperties.class)));
                    found.addAll(keys.all());
                });
        assertThat(found).hasSize(1);
        return found.get(0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ha.zookeeper.connect-string=192.0.2.1:2181",
                "ha.zookeeper.connect-string=127.0.0.1:2181,192.0.2.1:2181"
            })
    void nodesOnSeveralMachinesFailToStartWithoutAKeyAndExplainHowToCreateOne(String zooKeeper, CapturedOutput output) {
        assertStartupFails("--" + zooKeeper);

        assertThat(output)
                .contains(
                        "APPLICATION FAILED TO START",
                        "may be on several machines",
                        "Set on every node, to the same value:",
                        "    ha.security.key, or HA_SECURITY_KEY, from: openssl rand -base64 32",
                        "    ha.zookeeper.auth, or HA_ZOOKEEPER_AUTH, from: echo ha:$(openssl rand -hex 16)")
                .doesNotContain("\tat ");
        // No component that needs the key was started.
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void onlyMissingSettingsAreReported(CapturedOutput output) {
        assertStartupFails("--ha.zookeeper.connect-string=192.0.2.1:2181", "--" + TestNodes.KEY);

        assertThat(output).contains("ha.zookeeper.auth, or").doesNotContain("ha.security.key, or");
    }

    @Test
    void anEmptyPasswordCountsAsMissing() {
        assertStartupFails(
                "--ha.zookeeper.connect-string=192.0.2.1:2181", "--ha.zookeeper.auth=desk:", "--" + TestNodes.KEY);
    }

    @Test
    void aNodeThatOtherMachinesCallNeedsAKeyEvenWithALocalZooKeeper() {
        assertStartupFails(
                "--ha.zookeeper.connect-string=localhost:2181", "--ha.node.host=192.0.2.7", "--" + TestNodes.KEY);
    }

    @Test
    void withAConfiguredKeyTheDevelopmentServerNeedsSingleMachine(CapturedOutput output) {
        ApplicationContextRunner node = new ApplicationContextRunner()
                .withUserConfiguration(Application.class)
                .withPropertyValues(
                        TestNodes.KEY,
                        "ha.zookeeper.embedded.port=" + FreePorts.one(),
                        "ha.zookeeper.embedded.data-dir=" + directory);

        node.run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining("ha.coordination.type=jdbc")
                .hasStackTraceContaining("ha.coordination.single-machine=true"));
        assertThat(directory).isEmptyDirectory();

        node.withPropertyValues("ha.coordination.single-machine=true")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output).containsPattern("No ZooKeeper is configured.*two masters");
    }

    @Test
    @Extended
    void withSpringCloudsZooKeeperTheDevelopmentServerNeedsSingleMachine() {
        ApplicationContextRunner node = new ApplicationContextRunner()
                .withUserConfiguration(Application.class)
                .withPropertyValues(
                        "spring.cloud.zookeeper.connect-string=zk:2181",
                        "ha.zookeeper.embedded.port=" + FreePorts.one(),
                        "ha.zookeeper.embedded.data-dir=" + directory);

        node.run(
                context -> assertThat(context).getFailure().hasStackTraceContaining("set ha.zookeeper.connect-string"));
        assertThat(directory).isEmptyDirectory();

        node.withPropertyValues("ha.coordination.single-machine=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    private void assertStartupFails(String... settings) {
        assertThatThrownBy(() -> new SpringApplicationBuilder(Application.class)
                        .web(WebApplicationType.NONE)
                        .properties("ha.zookeeper.embedded.data-dir=" + directory)
                        .run(settings))
                .hasRootCauseInstanceOf(MissingSecretException.class);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theNodesOfAMachineShareAKeyThatOtherUsersCannotRead() throws Exception {
        byte[] key = keyOfMachine(directory);

        assertThat(keyOfMachine(directory)).isEqualTo(key);
        assertThat(SecretCheck.problem(Base64.getEncoder().encodeToString(key))).isEmpty();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("cluster.key"))))
                .isEqualTo("rw-------");
        assertThat(directory.toFile().list()).containsExactly("cluster.key");
    }

    @Test
    void aDevelopmentServerWithAnotherDataDirectoryHasAnotherKey() {
        assertThat(keyOfMachine(directory.resolve("ours"))).isNotEqualTo(keyOfMachine(directory.resolve("his")));
    }

    @Test
    void processesThatStartAtOnceGetTheSameKey() {
        List<CompletableFuture<String>> keys = new ArrayList<>();
        for (int i = 0; i < 32; i++) {
            keys.add(CompletableFuture.supplyAsync(this::read));
        }

        assertThat(keys.stream().map(CompletableFuture::join).distinct()).hasSize(1);
    }

    private String read() {
        try {
            return new LocalKeyFile(directory).readOrCreate();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aKeyFilePlantedByAnotherUserIsNotUsed() throws Exception {
        Path his = Files.writeString(directory.resolve("his"), "x");
        Path file = directory.resolve("cluster.key");
        Files.createSymbolicLink(file, his);
        assertThatThrownBy(() -> new LocalKeyFile(directory).readOrCreate())
                .hasMessageContaining("not a regular file owned by the current user");

        Files.delete(file);
        Files.writeString(file, "x");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        assertThatThrownBy(() -> new LocalKeyFile(directory).readOrCreate())
                .hasMessageContaining("other users can access");
    }
}

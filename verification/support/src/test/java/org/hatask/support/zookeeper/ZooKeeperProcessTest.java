package org.hatask.support.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.hatask.support.Extended;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Extended
class ZooKeeperProcessTest {

    @ParameterizedTest
    @ValueSource(strings = {"My 项目", "Users\\tom"})
    void theServerReadsItsDataDirectoryUnchanged(String folder, @TempDir Path parent) throws Exception {
        assumeTrue(
                Charset.forName(System.getProperty("native.encoding"))
                        .newEncoder()
                        .canEncode(folder),
                "The locale does not allow this file name");
        Path directory = parent.resolve(folder);
        new ZooKeeperProcess("zk", directory, 2181, Duration.ofSeconds(1), List.of(), jvm -> jvm).close();

        QuorumPeerConfig configuration = new QuorumPeerConfig();
        configuration.parse(directory.resolve("zk.cfg").toString());

        assertThat(configuration.getDataDir()).isEqualTo(directory.resolve("zk").toFile());
    }
}

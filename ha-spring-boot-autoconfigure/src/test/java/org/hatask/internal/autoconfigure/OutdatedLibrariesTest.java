package org.hatask.internal.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.autoconfigure.OutdatedLibraries.JACKSON;
import static org.hatask.internal.autoconfigure.OutdatedLibraries.NETTY;
import static org.hatask.internal.autoconfigure.OutdatedLibraries.ZOOKEEPER;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;

class OutdatedLibrariesTest {

    private static Optional<String> warning(String boot, String zooKeeper, String netty, String jackson) {
        return OutdatedLibraries.warning(boot, Map.of(ZOOKEEPER, zooKeeper, NETTY, netty, JACKSON, jackson)::get);
    }

    @Test
    void oneWarningNamesEachOutdatedVersionAndItsRemedy() {
        assertThat(warning("3.5.16", "3.9.2", "4.1.135.Final", "2.21.4").orElseThrow())
                .contains(
                        "ZooKeeper 3.9.2 (import org.hatask:ha-bom",
                        "Netty 4.1.135.Final (set netty.version to 4.1.141.Final)",
                        "Jackson 2.21.4 (set jackson-bom.version to 2.21.10)");
        assertThat(warning("4.2.0", "3.9.6", "4.2.20.Final", "2.21.8").orElseThrow())
                .contains("netty.version to 4.2.22.Final", "jackson-2-bom.version to 2.21.10")
                .doesNotContain("ZooKeeper");
    }

    @Test
    void newerAndUnknownVersionsCauseNoWarning() {
        assertThat(warning("4.2.9", "3.10.0", "4.2.100.Final", "2.22.3")).isEmpty();
        assertThat(OutdatedLibraries.warning("4.2.0", type -> null)).isEmpty();
    }

    @Test
    void theVersionsOfThisBuildAreDetectedAndCurrent() {
        assertThat(HaVersions.versionOf(ZOOKEEPER)).startsWith("3.");
        assertThat(HaVersions.versionOf(NETTY)).startsWith("4.");
        assertThat(HaVersions.versionOf(JACKSON)).startsWith("2.");
        assertThat(OutdatedLibraries.warning(SpringBootVersion.getVersion(), HaVersions::versionOf))
                .isEmpty();
    }
}

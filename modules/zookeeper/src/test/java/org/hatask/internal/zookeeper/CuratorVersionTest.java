package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class CuratorVersionTest {

    private static final String TITLE = LeaderLatch.class.getPackage().getImplementationTitle();

    /** Defines a package as the manifest of its jar would. */
    private static final class Jar extends ClassLoader {
        Package with(String title, String version) {
            return definePackage("recipes", null, null, null, title, version, null, null);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.3.0", "5.1.0", "5.5.0", "5.7.1"})
    void anOldCuratorCausesAWarningWithTheRemedy(String version, CapturedOutput output) {
        ZooKeeperStore.warnIfOldCurator(new Jar().with(TITLE, version));

        assertThat(output).contains("WARN", "has Curator " + version, "ha-bom");
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"5.8.0", "5.10.0", "6.0.0", "10.0.0", "unknown"})
    void aNewOrUnknownCuratorCausesNoWarning(String version, CapturedOutput output) {
        ZooKeeperStore.warnIfOldCurator(new Jar().with(TITLE, version));

        assertThat(output).doesNotContain("has Curator");
    }

    @Test
    void theVersionOfAMergedJarCausesNoWarning(CapturedOutput output) {
        ZooKeeperStore.warnIfOldCurator(new Jar().with("shop", "1.0.0"));

        assertThat(output).doesNotContain("has Curator");
    }
}

package org.hatask.integration.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

@HaClusterTest(classes = LargeArraysTest.Application.class, nodes = 2)
@Extended
class LargeArraysTest {

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Images.class)
    static class Application {}

    static class Images {
        @HaTask(role = Role.MASTER)
        public byte[] echo(byte[] image) {
            return image;
        }
    }

    @Test
    void sixteenMillionBytesGoToAnotherNodeAndBackWithDefaultSettings(HaTestCluster cluster) {
        byte[] image = new byte[16_000_000];
        new Random(1).nextBytes(image);

        for (HaTestNode caller : new HaTestNode[] {cluster.workers().get(0), cluster.master()}) {
            assertThat(caller.bean(Images.class).echo(image)).isNotSameAs(image).isEqualTo(image);
        }
    }
}

package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test kit without {@code ha-zookeeper}. */
@Timeout(120)
@HaClusterTest(nodes = 2)
class TestKitIT {

    @Test
    void aWorkerCallsTheMaster(HaTestCluster cluster) throws Exception {
        Billing billing = cluster.workers().get(0).bean(Billing.class);

        assertThat(billing.quote("tea")).isEqualTo("quote for tea");
        assertThat(billing.invoice("tea").get()).isEqualTo("invoice for tea");
    }
}

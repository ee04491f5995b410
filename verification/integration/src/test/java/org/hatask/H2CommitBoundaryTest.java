package org.hatask;

import org.hatask.support.EachGeneration;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;

@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@EachGeneration
class H2CommitBoundaryTest extends CommitBoundaryTest {

    H2CommitBoundaryTest(HaTestCluster cluster) {
        super(cluster, "jdbc:h2:mem:commit-boundary", "sa");
    }
}

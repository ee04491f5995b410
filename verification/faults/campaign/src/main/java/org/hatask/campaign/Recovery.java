package org.hatask.campaign;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.hatask.campaign.rig.CampaignCluster;
import org.hatask.campaign.rig.Timeline;
import org.jspecify.annotations.Nullable;

/** Measures how long the cluster needs to become healthy after all processes and routes have been restored. */
final class Recovery {

    private final CampaignCluster cluster;
    private final Timeline timeline;

    Recovery(CampaignCluster cluster, Timeline timeline) {
        this.cluster = cluster;
        this.timeline = timeline;
    }

    /**
     * Waits until the cluster is healthy, and returns the recovery time, or null after the timeout. The time is measured from
     * the first moment at which every node responds, so that the startup of a restarted JVM does not count.
     */
    @Nullable
    Duration await(Duration timeout) {
        long end = System.nanoTime() + timeout.toNanos();
        long allRespondAt = 0;
        List<String> last = List.of();
        while (System.nanoTime() - end < 0) {
            List<String> problems = cluster.healthProblems();
            long now = System.nanoTime();
            if (allRespondAt == 0 && problems.stream().noneMatch(text -> text.endsWith("does not respond"))) {
                allRespondAt = now;
                timeline.add("all nodes respond");
            }
            if (problems.isEmpty()) {
                timeline.add("cluster is healthy");
                return Duration.ofNanos(now - allRespondAt);
            }
            if (!problems.equals(last)) {
                timeline.add("not healthy: " + problems);
                last = problems;
            }
            pause();
        }
        timeline.add("cluster did not become healthy: " + last);
        return null;
    }

    private static void pause() {
        try {
            new CountDownLatch(1).await(100, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}

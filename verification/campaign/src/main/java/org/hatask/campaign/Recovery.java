package org.hatask.campaign;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.hatask.campaign.rig.Cluster;
import org.hatask.campaign.rig.Timeline;
import org.jspecify.annotations.Nullable;

/** Measures how long the cluster needs to become healthy after all processes and routes have been restored. */
final class Recovery {

    private final Cluster cluster;
    private final Timeline timeline;

    Recovery(Cluster cluster, Timeline timeline) {
        this.cluster = cluster;
        this.timeline = timeline;
    }

    /**
     * Waits until the cluster is healthy, and returns the recovery time, or null after the timeout. The time is measured from
     * the first moment at which every node responds, so that the startup of a restarted JVM does not count.
     */
    @Nullable
    Duration await(Duration patience) {
        long end = System.nanoTime() + patience.toNanos();
        long allAnswer = 0;
        List<String> last = List.of();
        while (System.nanoTime() - end < 0) {
            List<String> complaints = cluster.complaints();
            long now = System.nanoTime();
            if (allAnswer == 0 && complaints.stream().noneMatch(text -> text.endsWith("does not respond"))) {
                allAnswer = now;
                timeline.add("all nodes respond");
            }
            if (complaints.isEmpty()) {
                timeline.add("cluster is healthy");
                return Duration.ofNanos(now - allAnswer);
            }
            if (!complaints.equals(last)) {
                timeline.add("not healthy: " + complaints);
                last = complaints;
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

package org.hatask.internal.coordination.store;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.hatask.internal.text.LogThrottle;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning for records in the coordination store that no node of this cluster can have written, for example after a manual edit or a
 * write by another application. The nodes ignore or replace such records. Each revision of a record is logged once a day. The total
 * rate is limited too, because a foreign writer could flood the log. This object's lock guards the state.
 */
final class InvalidRecordLog {

    private static final Logger log = LoggerFactory.getLogger(InvalidRecordLog.class);

    static final int MAX_PER_PERIOD = 20;
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final String cluster;
    private final LongSupplier nanoTime;
    private final LogThrottle<String> loggedRevisions = new LogThrottle<>(Duration.ofDays(1));
    private long periodStart;
    private int countInPeriod;

    InvalidRecordLog(String cluster, LongSupplier nanoTime) {
        this.cluster = cluster;
        this.nanoTime = nanoTime;
        this.periodStart = nanoTime.getAsLong();
    }

    /**
     * Logs a warning, unless this revision was logged recently or the rate limit is reached.
     *
     * @param revision the revision of the record; the {@code mzxid} in ZooKeeper
     * @param problem the defect and its consequence, as a phrase that follows the path
     */
    synchronized void report(String path, long revision, String problem) {
        long now = nanoTime.getAsLong();
        if (!loggedRevisions.allows(path, Long.toString(revision), now)) {
            return;
        }
        if (now - periodStart > PERIOD_NANOS) {
            periodStart = now;
            countInPeriod = 0;
        }
        countInPeriod++;
        if (countInPeriod <= MAX_PER_PERIOD) {
            log.warn(
                    "[{}] Invalid record in the coordination store: {} {}",
                    cluster,
                    OneLine.of(path),
                    OneLine.of(problem));
        } else if (countInPeriod == MAX_PER_PERIOD + 1) {
            log.warn(
                    "[{}] The coordination store has many invalid records, such as {}, which this cluster ignores or replaces."
                            + " Further warnings are suppressed for up to 10m. Find the client that writes them; for"
                            + " ZooKeeper, set ha.zookeeper.auth",
                    cluster,
                    OneLine.of(path));
        }
    }
}

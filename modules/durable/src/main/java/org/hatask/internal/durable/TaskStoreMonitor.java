package org.hatask.internal.durable;

import java.time.Clock;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether the store of durable tasks answers this node, and tells operators when that changes. It goes by the renewals of the lease:
 * these are always made, while all others who find no fault may have had nothing to ask. Its monitor guards all.
 */
final class TaskStoreMonitor {

    private static final Logger log = LoggerFactory.getLogger(TaskStoreMonitor.class);

    /** Ticks without an answer. A pause of this process has none, and so is not taken for one of the store. */
    private static final int TICKS_UNTIL_OUTAGE = 12;

    private final Clock clock;
    private boolean requestPending;
    private int ticks;
    private int responses;
    private @Nullable TaskStoreOutage outage;

    TaskStoreMonitor(Clock clock) {
        this.clock = clock;
    }

    /** A renewal is on its way. */
    synchronized void onRequestSent() {
        requestPending = true;
        ticks = 0;
    }

    synchronized void onResponse() {
        requestPending = false;
        responses++;
        TaskStoreOutage over = outage;
        if (over != null) {
            outage = null;
            log.info(
                    "The store of durable tasks answers this node again, after {} s",
                    Duration.between(over.since(), clock.instant()).toSeconds());
        }
    }

    synchronized void onFailure(String problem) {
        requestPending = false;
        recordOutage(problem);
    }

    /** Time passes; called four times a second. A request to the store may hang for many seconds before it fails. */
    synchronized void tick() {
        if (requestPending && ++ticks == TICKS_UNTIL_OUTAGE) {
            recordOutage("no answer within seconds");
        }
    }

    private void recordOutage(String problem) {
        TaskStoreOutage before = outage;
        outage = new TaskStoreOutage(before == null ? clock.instant() : before.since(), problem);
        if (before == null) {
            log.warn(
                    "The store of durable tasks does not answer this node: {}. Durable tasks wait until it does",
                    problem);
        }
    }

    /** Null while it answers. */
    synchronized @Nullable TaskStoreOutage outage() {
        return outage;
    }

    /** How many renewals it has answered. */
    synchronized int responses() {
        return responses;
    }
}

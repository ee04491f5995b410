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
final class StoreWatch {

    private static final Logger log = LoggerFactory.getLogger(StoreWatch.class);

    /** Ticks without an answer. A pause of this process has none, and so is not taken for one of the store. */
    private static final int PATIENCE = 12;

    private final Clock clock;
    private boolean asking;
    private int ticks;
    private int answers;
    private @Nullable StoreSilence silence;

    StoreWatch(Clock clock) {
        this.clock = clock;
    }

    /** A renewal is on its way. */
    synchronized void asked() {
        asking = true;
        ticks = 0;
    }

    synchronized void answered() {
        asking = false;
        answers++;
        StoreSilence over = silence;
        if (over != null) {
            silence = null;
            log.info(
                    "The store of durable tasks answers this node again, after {} s",
                    Duration.between(over.since(), clock.instant()).toSeconds());
        }
    }

    synchronized void failed(String problem) {
        asking = false;
        silent(problem);
    }

    /** Time passes; called four times a second. A request to the store may hang for many seconds before it fails. */
    synchronized void tick() {
        if (asking && ++ticks == PATIENCE) {
            silent("no answer within seconds");
        }
    }

    private void silent(String problem) {
        StoreSilence before = silence;
        silence = new StoreSilence(before == null ? clock.instant() : before.since(), problem);
        if (before == null) {
            log.warn(
                    "The store of durable tasks does not answer this node: {}. Durable tasks wait until it does",
                    problem);
        }
    }

    /** Null while it answers. */
    synchronized @Nullable StoreSilence silence() {
        return silence;
    }

    /** How many renewals it has answered. */
    synchronized int answers() {
        return answers;
    }
}

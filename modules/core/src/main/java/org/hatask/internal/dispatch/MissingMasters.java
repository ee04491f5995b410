package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Partition;

/**
 * Records the <em>missing</em> masters, for which a call of this node has waited {@code ha.election.wait} in vain. Later top-level calls
 * do not wait for such a master, because they would occupy all request threads of the application. A master stays missing until it
 * responds, a new epoch starts, or no call has needed it for {@code ha.election.wait}. Thread-safe.
 */
final class MissingMasters {

    private record Absence(long epoch, long sinceNanos, long lastCallNanos) {}

    private final Map<Partition, Absence> absences = new ConcurrentHashMap<>();
    private final long waitNanos;

    MissingMasters(Duration electionWait) {
        this.waitNanos = electionWait.toNanos();
    }

    /**
     * Records that a call has found no master since {@code sinceNanos}, and returns whether the master was already missing at that time.
     *
     * @param epoch the partition's last epoch, which has not changed during the call's wait
     */
    boolean recordWait(Partition partition, long epoch, long sinceNanos, long now) {
        Absence absence = absences.compute(partition, (key, old) -> {
            if (old != null && old.epoch() == epoch && now - old.lastCallNanos() < waitNanos) {
                return new Absence(epoch, old.sinceNanos(), now);
            }
            return now - sinceNanos >= waitNanos ? new Absence(epoch, now, now) : null;
        });
        return absence != null && sinceNanos - absence.sinceNanos() >= 0;
    }

    /** Ends the absence if the master has responded. A node that denies being the expected master, as after a lost lease, does not count. */
    void onOutcome(Attempt attempt, Outcome outcome) {
        boolean responded = switch (outcome) {
            case Outcome.Succeeded _, Outcome.Failed _ -> true;
            case Outcome.Refused(var refusal, var _, var _) ->
                refusal != Refusal.NOT_MASTER && refusal != Refusal.STALE_EPOCH;
            case Outcome.NotSent _, Outcome.Unknown _, Outcome.Cancelled _, Outcome.Snoozed _, Outcome.Undecoded _ ->
                false;
        };
        if (responded && attempt.task().placement().role() == Role.MASTER) {
            absences.remove(attempt.partition());
        }
    }
}

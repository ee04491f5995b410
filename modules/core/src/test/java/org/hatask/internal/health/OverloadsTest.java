package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.HealthFixture.BATCH;
import static org.hatask.internal.health.HealthFixture.BRIEF;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;
import static org.hatask.internal.health.HealthFixture.TIMED_OUT;

import java.time.Duration;
import java.util.List;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;

/** Tests that an overloaded node is told apart from a healthy one and from a bad one. */
class OverloadsTest {

    private final HealthFixture fixture = new HealthFixture(2);
    private final NodeHealth health = fixture.health;
    private final Node n2 = fixture.node("n2");

    /** Rejects a call every five seconds. No heartbeat shows a queue. */
    private void reject(int seconds, boolean othersSucceed) {
        for (int i = 0; i < seconds; i += 5) {
            if (othersSucceed) {
                fixture.call("n2", BRIEF, Duration.ZERO, SUCCEEDED);
            }
            health.onRejection(n2, BRIEF.name(), fixture.nanos);
            fixture.advanceSeconds(5);
            assertThat(health.overload(n2).reason()).contains(BRIEF.name(), "rejected");
        }
    }

    /** Lets the heartbeats show a queue in so many of every four seconds. */
    private void queue(int seconds, int ofFour) {
        for (int i = 0; i < seconds; i++) {
            fixture.overloaded.put("n2", i % 4 < ofFour ? List.of(BRIEF.name()) : List.of());
            fixture.advanceSeconds(1);
        }
    }

    @Test
    void rejectionsAreAnOverloadAtOnceAndALastingOneAfterTwoWindows() {
        reject(115, true);
        assertThat(health.overloadedNodes()).isEmpty();

        reject(15, true);
        assertThat(health.overloadedNodes()).containsExactly("n2");
        assertThat(health.faultyNodes()).isEmpty();

        fixture.advanceSeconds(25);
        assertThat(health.overload(n2)).isNull();
        assertThat(health.overloadedNodes()).isEmpty();
    }

    @Test
    void oneBurstEachMinuteIsNoLastingOverload() {
        for (int i = 0; i < 10; i++) {
            reject(10, true);
            assertThat(health.overloadedNodes()).isEmpty();
            queue(50, 0);
        }
    }

    @Test
    void theRejectionsBehindHangingCallsAreNoLastingOverload() {
        reject(10, true);
        for (int i = 0; i < 60; i++) {
            reject(5, false);
            assertThat(health.overloadedNodes()).isEmpty();
        }
    }

    @Test
    void aNodeWithoutCallsOfItsOwnSeesAQueueThatIsSeldomEmpty() {
        queue(60, 1);
        assertThat(health.overload(n2)).isNull();

        queue(12, 3);
        assertThat(health.overload(n2).reason()).isEqualTo("calls of task bean.brief wait for a thread");
        queue(300, 3);
        assertThat(health.overloadedNodes()).as("no call has failed").isEmpty();

        queue(5, 0);
        assertThat(health.overload(n2)).isNull();
    }

    @Test
    void theTimeoutsAtTheStartOfAnOverloadOpenNoBreaker() {
        fixture.call("n2", BRIEF, Duration.ofMillis(100), SUCCEEDED);
        queue(1, 4);

        timeOutTwentyCalls();

        assertThat(fixture.changes).isEmpty();
    }

    @Test
    void theTimeoutsOfAHangingNodeOpenItsBreakerDespiteItsQueue() {
        queue(1, 4);

        timeOutTwentyCalls();

        assertThat(fixture.status("n2")).isEqualTo(BreakerStatus.SICK);
    }

    private void timeOutTwentyCalls() {
        for (int i = 0; i < 20 && fixture.changes.isEmpty(); i++) {
            fixture.call("n2", BRIEF, Duration.ofMillis(600), TIMED_OUT);
        }
    }

    @Test
    void aLongTimeoutInAnOverloadOpensNoBreakerEvenIfTheQueueIsJustEmpty() {
        AttemptPermit waiting = fixture.startAttempt("n2", BATCH);
        fixture.advanceSeconds(590);
        fixture.call("n2", BATCH, Duration.ofSeconds(9), SUCCEEDED);
        health.onRejection(n2, BATCH.name(), fixture.nanos);
        fixture.advanceSeconds(1);

        waiting.complete(TIMED_OUT, fixture.nanos);

        assertThat(fixture.changes).isEmpty();
    }
}

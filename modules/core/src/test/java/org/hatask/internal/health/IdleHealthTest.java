package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.HealthFixture.QUOTE;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;

import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;

/** Tests when the failure detection lets the health timer sleep. */
class IdleHealthTest {

    private final HealthFixture fixture = new HealthFixture(3);

    private boolean sleeps() throws InterruptedException {
        return fixture.idleSleep.sleepIfIdle(fixture.nanos);
    }

    @Test
    void theTimerIsAwakeWhileACallIsInFlight() throws InterruptedException {
        assertThat(sleeps()).isTrue();

        AttemptPermit call = fixture.startAttempt("n2", QUOTE);
        assertThat(sleeps()).isFalse();
        fixture.advanceSeconds(10);
        assertThat(sleeps()).isFalse();

        call.complete(SUCCEEDED, fixture.nanos);
        fixture.advanceSeconds(10);
        assertThat(sleeps()).isTrue();
    }

    @Test
    void theTimerIsAwakeUntilASickNodeHasReturnedWithoutAnyCall() throws InterruptedException {
        fixture.makeSick("n2");

        while (fixture.status("n2") != BreakerStatus.UP) {
            assertThat(sleeps()).isFalse();
            fixture.advanceSeconds(10);
        }

        fixture.advanceSeconds(10);
        assertThat(sleeps()).isTrue();
    }

    @Test
    void anOperatorsChangeWakesTheTimer() throws InterruptedException {
        fixture.registry.circuitBreaker("ha-task-n2").transitionToForcedOpenState();

        assertThat(sleeps()).isFalse();
    }

    @Test
    void aSleepDoesNotCountAsTimeInWhichANodeWasUnreachable() throws InterruptedException {
        fixture.nanos += 4_000_000_000L;
        fixture.unreachable.add("n2");

        fixture.health.resumeAfterSleep();
        fixture.health.tick();

        assertThat(fixture.status("n2")).isEqualTo(BreakerStatus.UP);
        assertThat(sleeps()).isFalse();
        assertThat(fixture.advanceSeconds(1).status("n2")).isEqualTo(BreakerStatus.UNREACHABLE);
    }
}

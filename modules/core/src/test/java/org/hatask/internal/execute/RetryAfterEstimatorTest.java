package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the estimated retry delay with a manual clock. */
class RetryAfterEstimatorTest {

    private static final long MILLI = 1_000_000;

    private final RetryAfterEstimator estimate = new RetryAfterEstimator(0);

    private long millis(long now, long completed, int queued) {
        return estimate.estimate(now * MILLI, completed, queued).toMillis();
    }

    @Test
    void halfTheQueueAtThePresentPace() {
        estimate.sample(1000 * MILLI, 500, false);

        // 50 attempts finished in one second, so each took 20 ms.
        assertThat(millis(2000, 550, 100)).isEqualTo(51 * 20);
        assertThat(millis(2000, 550, 0)).isEqualTo(20);
    }

    @Test
    void neverLessThanTenMillisecondsNorMoreThanFiveSeconds() {
        assertThat(millis(1000, 100_000, 4)).isEqualTo(10);
        assertThat(millis(1000, 1, 1000)).isEqualTo(5000);
        assertThat(millis(0, 0, 0)).isEqualTo(10);
    }

    @Test
    void withoutAFinishedAttemptTheEstimateIsTheElapsedTime() {
        estimate.sample(1000 * MILLI, 0, false);

        assertThat(millis(1300, 0, 100)).isEqualTo(300);
    }

    @Test
    void idleTimeDoesNotCount() {
        estimate.sample(60_000 * MILLI, 10, false);

        assertThat(millis(60_100, 20, 20)).isEqualTo(110);
    }

    @Test
    void onlyTheLastSecondsCount() {
        for (long now = 0; now <= 10_000; now += 50) {
            // One per second at first, then twenty.
            estimate.sample(now * MILLI, now < 5000 ? now / 1000 : 5 + (now - 5000) / 50, true);
        }

        assertThat(Duration.ofMillis(millis(10_000, 105, 38))).isEqualTo(Duration.ofSeconds(1));
    }
}

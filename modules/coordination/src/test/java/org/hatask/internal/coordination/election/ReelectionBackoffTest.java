package org.hatask.internal.coordination.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReelectionBackoffTest {

    private final ReelectionBackoff backoff = new ReelectionBackoff(Duration.ofSeconds(10));

    private boolean isOverAfter(int seconds) {
        return backoff.isOver(Duration.ofSeconds(seconds).toNanos());
    }

    private void deposedAfter(int seconds) {
        backoff.onDeposed(Duration.ofSeconds(seconds).toNanos());
    }

    @Test
    void aNodeThatWasNeverDeposedDoesNotBackOff() {
        assertThat(isOverAfter(0)).isTrue();
    }

    @Test
    void aDeposedNodeBacksOff() {
        deposedAfter(100);

        assertThat(isOverAfter(109)).isFalse();
        assertThat(isOverAfter(110)).isTrue();
    }

    @Test
    void theBackoffDoublesUpToFiveMinutes() {
        deposedAfter(100);
        deposedAfter(111);

        assertThat(isOverAfter(130)).isFalse();
        assertThat(isOverAfter(131)).isTrue();
        int second = 131;
        for (int time = 0; time < 10; time++) {
            deposedAfter(second);
            second += 1;
            while (!isOverAfter(second)) {
                second++;
            }
        }
        deposedAfter(second);
        assertThat(isOverAfter(second + 299)).isFalse();
        assertThat(isOverAfter(second + 300)).isTrue();
    }

    @Test
    void theBackoffResetsAfterAQuietPeriodOfTheSameLength() {
        deposedAfter(100);
        deposedAfter(111);
        deposedAfter(131 + 20);

        assertThat(isOverAfter(151 + 10)).isTrue();
    }
}

package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProgressTest {

    private final AtomicLong work = new AtomicLong();

    @Test
    void waitOutlastsItsTimeoutWhileTheWorkContinues() {
        assertThat(Progress.until(Duration.ZERO, work::incrementAndGet, () -> work.get() >= 1000))
                .isTrue();
    }

    @Test
    void waitEndsWhenTheWorkStops() {
        assertThat(Progress.until(Duration.ZERO, () -> Math.min(work.incrementAndGet(), 10), () -> work.get() >= 1000))
                .isFalse();
    }
}

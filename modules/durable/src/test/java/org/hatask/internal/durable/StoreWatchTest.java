package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

class StoreWatchTest {

    private static final Instant NOON = Instant.parse("2026-11-29T12:00:00Z");

    private final StoreWatch watch = new StoreWatch(Clock.fixed(NOON, ZoneOffset.UTC));

    private void tick(int times) {
        for (int i = 0; i < times; i++) {
            watch.tick();
        }
    }

    @Test
    void aStoreThatKeepsAQuestionIsSilentLongBeforeTheQuestionFails() {
        watch.asked();
        tick(11);
        assertThat(watch.silence()).isNull();

        tick(1);
        assertThat(watch.silence()).isEqualTo(new StoreSilence(NOON, "no answer within seconds"));

        watch.failed("no connection");
        assertThat(watch.silence()).isEqualTo(new StoreSilence(NOON, "no connection"));
    }

    @Test
    void onlyAnAnswerEndsTheSilence() {
        watch.asked();
        watch.failed("cut off");

        watch.asked();
        tick(1);
        assertThat(watch.silence()).isNotNull();
        watch.answered();

        assertThat(watch.silence()).isNull();
        tick(100);
        assertThat(watch.silence()).as("nobody has asked").isNull();
    }
}

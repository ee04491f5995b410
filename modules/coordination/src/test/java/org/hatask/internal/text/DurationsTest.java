package org.hatask.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationsTest {

    @ParameterizedTest
    @CsvSource({
        "PT0S, 0s",
        "PT0.0004S, 0s",
        "PT0.2504S, 250ms",
        "PT1S, 1s",
        "PT1.5S, 1s500ms",
        "PT2M30S, 2m30s",
        "P7D, 7d",
        "-PT3S, -3s"
    })
    void durationsUseShortUnits(Duration duration, String text) {
        assertThat(Durations.format(duration)).isEqualTo(text);
    }
}

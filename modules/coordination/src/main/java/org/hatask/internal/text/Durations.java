package org.hatask.internal.text;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Formats durations for messages. */
public final class Durations {

    private Durations() {}

    /** Returns a text such as {@code 250ms}, {@code 1s} or {@code 2m30s}. Fractions of a millisecond are dropped. */
    public static String format(Duration duration) {
        Duration millis = duration.truncatedTo(ChronoUnit.MILLIS);
        return millis.isZero() ? "0s" : DurationFormatterUtils.print(millis, DurationFormat.Style.COMPOSITE);
    }
}

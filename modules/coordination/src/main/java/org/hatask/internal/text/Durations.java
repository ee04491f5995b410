package org.hatask.internal.text;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Compares durations, and formats them for messages. */
public final class Durations {

    private Durations() {}

    public static Duration min(Duration a, Duration b) {
        return a.compareTo(b) <= 0 ? a : b;
    }

    public static Duration max(Duration a, Duration b) {
        return a.compareTo(b) >= 0 ? a : b;
    }

    /** Returns a text such as {@code 250ms}, {@code 1s} or {@code 2m30s}. Fractions of a millisecond are dropped. */
    public static String format(Duration duration) {
        Duration millis = duration.truncatedTo(ChronoUnit.MILLIS);
        return millis.isZero() ? "0s" : DurationFormatterUtils.print(millis, DurationFormat.Style.COMPOSITE);
    }
}

package org.hatask.integration;

import java.time.LocalTime;
import java.time.ZoneOffset;
import org.junit.jupiter.api.extension.Extension;

/**
 * Supplies a daily schedule in UTC that is due only when a test moves the clock. With a fixed hour, a test that runs at that hour would get
 * an extra run.
 */
public final class DailyCron implements Extension {

    public static final String EXPRESSION =
            "0 0 " + LocalTime.now(ZoneOffset.UTC).plusHours(12).getHour() + " * * *";

    /** Stands for the expression in an annotation. The test needs {@code @ExtendWith(DailyCron.class)}. */
    public static final String PLACEHOLDER = "${daily-cron}";

    static {
        System.setProperty("daily-cron", EXPRESSION);
    }
}

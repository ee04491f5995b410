package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CronTimesTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    private static List<String> next(int count, String cron, String after) {
        CronTimes times = new CronTimes(cron, BERLIN);
        return Stream.iterate(times.next(ZonedDateTime.parse(after)), times::next)
                .limit(count)
                .map(time -> time.toOffsetDateTime().toString())
                .toList();
    }

    /** On 2026-03-29 the clocks go from 02:00 to 03:00. On 2026-10-25 they go from 03:00 back to 02:00. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 30 2 * * *   | 2026-03-28T12:00+01:00 | 2026-03-29T03:30+02:00 | 2026-03-30T02:30+02:00
            0 30 2 * * *   | 2026-03-29T03:10+02:00 | 2026-03-29T03:30+02:00 | 2026-03-30T02:30+02:00
            0 30 2 * * *   | 2026-10-24T12:00+02:00 | 2026-10-25T02:30+02:00 | 2026-10-26T02:30+01:00
            0 30 2 * * *   | 2026-10-25T02:10+01:00 | 2026-10-26T02:30+01:00 | 2026-10-27T02:30+01:00
            0 30 * * * *   | 2026-03-29T01:00+01:00 | 2026-03-29T01:30+01:00 | 2026-03-29T03:30+02:00
            0 30 * * * *   | 2026-10-25T02:00+02:00 | 2026-10-25T02:30+02:00 | 2026-10-25T02:30+01:00
            0 0/30 * * * * | 2026-10-25T02:40+02:00 | 2026-10-25T02:00+01:00 | 2026-10-25T02:30+01:00
            @daily         | 2026-03-28T12:00+01:00 | 2026-03-29T00:00+01:00 | 2026-03-30T00:00+02:00
            @hourly        | 2026-10-25T02:00+02:00 | 2026-10-25T02:00+01:00 | 2026-10-25T03:00+01:00
            """)
    void aChangeOfTheClockLosesNothingAndDoublesNothing(String cron, String after, String first, String second) {
        assertThat(next(2, cron, after)).containsExactly(first, second);
    }

    @Test
    void withoutAZoneItMeansThatOfTheTimeBefore() {
        ZonedDateTime next =
                new CronTimes("0 0 2 * * *", null).next(ZonedDateTime.parse("2026-06-01T12:00Z[Asia/Tokyo]"));

        assertThat(next).hasToString("2026-06-02T02:00+09:00[Asia/Tokyo]");
    }

    @Test
    void aDayThatNeverComesHasNone() {
        assertThat(new CronTimes("0 0 0 31 2 *", BERLIN).next(ZonedDateTime.now(BERLIN)))
                .isNull();
    }
}

package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Date;
import java.sql.Time;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated("Changes the default time zone")
class SqlDatesTest {

    record Due(Date day, Time time, java.util.Date declaredAsInstant) {}

    private final TimeZone original = TimeZone.getDefault();
    private final StateFormat.Values values =
            new StateFormat(1024, List.of()).values(Map.of("value", Due.class), SqlDatesTest.class);

    @AfterEach
    void restoreTheTimeZone() {
        TimeZone.setDefault(original);
    }

    @ParameterizedTest
    @CsvSource({
        "Europe/Berlin, UTC, 2026-03-01",
        "UTC, America/New_York, 2026-03-08",
        "Pacific/Kiritimati, Pacific/Pago_Pago, 2026-03-01",
        "UTC, America/Sao_Paulo, 2018-11-04", // This day has no midnight there.
        "Asia/Shanghai, Europe/Berlin, 1000-01-01"
    })
    void aDateKeepsItsDayAndATimeItsHourInAnotherTimeZone(String writer, String reader, String day) throws Exception {
        TimeZone.setDefault(TimeZone.getTimeZone(writer));
        byte[] json = values.write(new Due(Date.valueOf(day), Time.valueOf("09:30:00"), Date.valueOf(day)));
        TimeZone.setDefault(TimeZone.getTimeZone(reader));

        assertThat(values.read(json, null)[0])
                .isEqualTo(new Due(Date.valueOf(day), Time.valueOf("09:30:00"), Date.valueOf(day)));
    }

    @Test
    void inTheSameTimeZoneTheMillisecondsAreKeptAlsoInARepeatedHour() throws Exception {
        TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
        // 25 October 2026, 02:30:00.123 in summer time and in winter time.
        Due due = new Due(new Date(1_792_888_200_123L), new Time(1_792_891_800_123L), new Date(Long.MAX_VALUE));

        assertThat(values.read(values.write(due), null)[0]).isEqualTo(due);
    }

    @Test
    void theFormOfFormat1IsReadAsAPointInTime() throws Exception {
        byte[] stored = "[{\"day\":[5],\"time\":[6],\"declaredAsInstant\":null}]".getBytes(UTF_8);

        assertThat(values.read(stored, null)[0]).isEqualTo(new Due(new Date(5), new Time(6), null));
    }
}

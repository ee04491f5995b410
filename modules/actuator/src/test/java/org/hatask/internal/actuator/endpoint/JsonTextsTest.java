package org.hatask.internal.actuator.endpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.math.BigDecimal;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.durable.model.TaskJson;
import org.junit.jupiter.api.Test;

/** Pins the texts that depend on the version and the settings of Jackson, for the endpoint and for the mappers of stored data. */
class JsonTextsTest {

    record Empty() {}

    /** The names are not in alphabetical order, and {@code ChronoUnit} overrides {@code toString}. */
    record Sample(
            String text,
            String absent,
            List<Number> numbers,
            List<Object> times,
            Map<ChronoUnit, ChronoUnit> units,
            URI uri,
            boolean isOn,
            Empty empty) {}

    record Place(int zone, DayOfWeek day) {}

    record Report(
            int total,
            @JsonUnwrapped Place place,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> notes,
            int count) {}

    private static final Sample SAMPLE = new Sample(
            "a/\"\\\n\u001fé😀",
            null,
            List.of(Double.MIN_VALUE, 2e23, 3.0, Double.NaN, 0.1f, Long.MAX_VALUE, new BigDecimal("1.50")),
            List.of(Instant.ofEpochMilli(1500), Duration.ofSeconds(90), Period.ofMonths(3), ZoneId.of("UTC")),
            Map.of(ChronoUnit.DAYS, ChronoUnit.HOURS),
            URI.create("http://h/a"),
            true,
            new Empty());

    private static final String TEXT = """
            {"text":"a/\\"\\\\\\n\\u001Fé\\uD83D\\uDE00","absent":null,\
            "numbers":[4.9E-324,2.0E23,3.0,"NaN",0.1,9223372036854775807,1.50],\
            "times":["1970-01-01T00:00:01.500Z","PT1M30S","P3M","UTC"],\
            "units":{"DAYS":"HOURS"},"uri":"http://h/a","isOn":true,"empty":{}}""";

    private static final String WITHOUT_NULL = TEXT.replace("\"absent\":null,", "");

    @Test
    void aResponseKeepsItsText() throws Exception {
        assertThat(response(EndpointJson.convert(SAMPLE))).isEqualTo(TEXT);
        assertThat(response(EndpointJson.convert(new Report(1, new Place(2, DayOfWeek.MONDAY), List.of(), 3))))
                .isEqualTo("{\"total\":1,\"zone\":2,\"day\":\"MONDAY\",\"count\":3}");
    }

    @Test
    void aResponseWithoutDetailsKeepsItsText() throws Exception {
        assertThat(response(RedactedJson.convert(SAMPLE))).isEqualTo("""
                {"text":"(hidden)","absent":null,\
                "numbers":[4.9E-324,2.0E23,3.0,"NaN",0.1,9223372036854775807,"(hidden)"],\
                "times":["1970-01-01T00:00:01.500Z","PT1M30S","P3M","UTC"],\
                "units":{"DAYS":"HOURS"},"uri":"(hidden)","isOn":true,"empty":{}}""");
    }

    @Test
    void aCoordinationRecordKeepsItsText() {
        assertThat(new String(RecordCodec.write(SAMPLE), UTF_8)).isEqualTo(WITHOUT_NULL);
    }

    @Test
    void aColumnKeepsItsText() {
        assertThat(TaskJson.toJson(SAMPLE))
                .isEqualTo(WITHOUT_NULL.replace("\\uD83D\\uDE00", "😀").replace("\"PT1M30S\"", "90000"));
    }

    private static String response(Object body) throws Exception {
        return new String(EndpointJson.MAPPER.obtain().writeValueAsBytes(body), UTF_8);
    }
}

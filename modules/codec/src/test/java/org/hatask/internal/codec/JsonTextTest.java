package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pins the texts and the errors that depend on the version and the settings of Jackson. */
class JsonTextTest {

    enum Size {
        SMALL;

        @Override
        public String toString() {
            return "S";
        }
    }

    record Empty() {}

    record Parcel(String zone, Size size, Integer absent, Empty empty) {}

    record Link(Link next) {}

    static List<Arguments> texts() {
        return List.of(
                arguments("a/b \"c\" \\ é 任", "\"a/b \\\"c\\\" \\\\ é 任\""),
                arguments("\0\b\t\n\f\r\u001f\u007f\u2028", "\"\\u0000\\b\\t\\n\\f\\r\\u001F\u007f\u2028\""),
                arguments("é😀", "\"é\\uD83D\\uDE00\""),
                arguments("é\ud83d é\ude00", "\"é\\uD83D é\\uDE00\""),
                arguments('\ud83d', "\"\\uD83D\""),
                arguments(Double.MIN_VALUE, "4.9E-324"),
                arguments(Double.MAX_VALUE, "1.7976931348623157E308"),
                arguments(2e23, "2.0E23"),
                arguments(1e7, "1.0E7"),
                arguments(0.001, "0.001"),
                arguments(-0.0, "-0.0"),
                arguments(Double.NaN, "\"NaN\""),
                arguments(Float.MIN_VALUE, "1.4E-45"),
                arguments(1.1e10f, "1.1E10"),
                arguments(Float.NEGATIVE_INFINITY, "\"-Infinity\""),
                arguments(new BigDecimal("1.50"), "\"1.50\""),
                arguments(new BigDecimal("1E+3"), "\"1E+3\""),
                arguments(new byte[] {-1, -1, -2, 0}, "[\"///+AA==\"]"),
                arguments(Instant.ofEpochMilli(1500), "\"1970-01-01T00:00:01.500Z\""),
                arguments(Duration.ofSeconds(90), "\"PT1M30S\""),
                arguments(
                        new Parcel("z", Size.SMALL, null, new Empty()),
                        "{\"zone\":\"z\",\"size\":\"SMALL\",\"absent\":null,\"empty\":{}}"));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("texts")
    void aValueKeepsItsText(Object value, String text) throws Exception {
        StateFormat.Values values = values(value.getClass(), 100_000);
        byte[] expected = ("[" + text + "]").getBytes(UTF_8);

        assertThat(values.write(value)).as(text).isEqualTo(expected);
        assertThat(values.read(expected, null)[0]).isEqualTo(value);
    }

    @Test
    void aValueThatIsNestedTooDeeplyIsRefusedForItsSize() {
        Link link = new Link(null);
        for (int i = 0; i < StateReader.MAX_DEPTH; i++) {
            link = new Link(link);
        }
        Link deep = link;

        assertThatThrownBy(() -> values(Link.class, 100_000).write(deep))
                .isInstanceOf(ValueCodecException.class)
                .hasMessageStartingWith("the serialized data is too large: Document nesting depth (501)");
    }

    @Test
    void aStringThatIsTooLongIsRefusedForItsSize() {
        byte[] json = ("[\"" + "a".repeat(2000) + "\"]").getBytes(UTF_8);

        assertThatThrownBy(() -> values(String.class, 1000).read(json, null))
                .isInstanceOf(ValueCodecException.class)
                .hasMessageStartingWith("the serialized data is too large: String value length");
    }

    @ParameterizedTest
    @ValueSource(strings = {"[{\"next\":", "[{\"next\":nul}]", "[{\"next\":{\".ref\":99999999999}}]"})
    void corruptJsonIsRefusedByEachReader(String text) {
        StateFormat.Values values = values(Link.class, 1000);
        byte[] json = text.getBytes(UTF_8);
        String message = "the data is not valid JSON for the declared types";

        assertThatThrownBy(() -> values.read(json, null)).hasMessage(message);
        assertThatThrownBy(() -> values.readMigrated(json, tree -> tree)).hasMessage(message);
        assertThat(PlainJson.format(text, 100)).isEqualTo(text);
        assertThat(PlainJson.anyValueMatches(text, any -> true)).isFalse();
        assertThat(FieldSearch.matches(text, "next", "1")).isFalse();
    }

    private static StateFormat.Values values(Class<?> type, int maxLength) {
        return new StateFormat(maxLength, List.of()).values(Map.of("value", type), JsonTextTest.class);
    }
}

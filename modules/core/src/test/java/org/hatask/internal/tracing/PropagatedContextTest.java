package org.hatask.internal.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.micrometer.context.ContextRegistry;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.context.CallerContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.context.i18n.LocaleContextThreadLocalAccessor;
import org.springframework.util.StopWatch;

class PropagatedContextTest {

    private final ThreadLocal<Object> value = new ThreadLocal<>();
    private final ContextRegistry registry = new ContextRegistry().registerThreadLocalAccessor("value", value);
    private final CallerContext context = new PropagatedContext(
            List.of(),
            () -> ThreadLocalValue.findAll(registry),
            List.of(),
            PropagatedContextTest.class.getClassLoader());

    static Stream<Object> values() {
        return Stream.of(
                "Müller \"& Söhne\"\n\u007f\uD83D\uDE80",
                true,
                7,
                7L,
                1.5,
                List.of("a", 1),
                new BigDecimal("1.10"),
                UUID.randomUUID(),
                Locale.forLanguageTag("zh-Hans-CN"),
                Locale.GERMANY,
                ZoneId.of("Europe/Berlin"),
                Instant.parse("2026-01-02T03:04:05.000000006Z"),
                LocalDate.of(2026, 2, 28),
                Map.of("request", "r1", "user", "ü"));
    }

    @ParameterizedTest
    @MethodSource("values")
    void aValueIsEncodedAsPrintableAsciiAndRestoredUnchanged(Object sent) {
        value.set(sent);
        String captured = context.capture("task");
        value.remove();

        context.restore(captured);

        assertThat(value.get()).isEqualTo(sent);
        assertThat(captured).matches("[ -~]+");
    }

    @Test
    void anSqlDateInTheFormOfOlderFormatsIsReadAndIsNoConflict() {
        value.set(new java.sql.Date(5));
        String captured = context.capture("task");
        String older = captured.replaceFirst("\\[5,[^]]+]", "[5]");
        value.remove();

        context.restore(older);

        assertThat(older).isNotEqualTo(captured);
        assertThat(value.get()).isEqualTo(new java.sql.Date(5));
        assertThat(context.findConflict(older, captured)).isEmpty();
    }

    @Test
    void clearRemovesTheRegisteredValues() {
        value.set("left behind");

        new PropagatedContext(
                        List.of(),
                        () -> ThreadLocalValue.findAll(registry),
                        List.of(),
                        PropagatedContextTest.class.getClassLoader())
                .clear();

        assertThat(value.get()).isNull();
    }

    @Test
    void withoutAnyValueTheContextIsEmpty() {
        assertThat(context.capture("task")).isEmpty();
    }

    @Test
    void aValueThatCannotBeCopiedRejectsTheCall() {
        value.set(new StopWatch());

        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> context.capture("task"))
                .withMessageContainingAll("context value 'value'", "StopWatch", "@AutoConfigurationPackage");
    }

    @Test
    void aValueOfAFrameworkThatCannotBeCopiedIsOmitted() {
        registry.registerThreadLocalAccessor(new LocaleContextThreadLocalAccessor());
        registry.registerThreadLocalAccessor(
                "own", LocaleContextHolder::getLocaleContext, LocaleContextHolder::setLocaleContext, () -> {});
        value.set("ash");
        LocaleContextHolder.setLocale(Locale.GERMANY);
        try {
            assertThat(context.capture("task")).isEqualTo("{\"value\":\"ash\"}");
        } finally {
            LocaleContextHolder.resetLocaleContext();
        }
    }

    @Test
    void anOversizedContextIsRejectedWhenItIsCaptured() {
        value.set("x".repeat(CallerContext.MAX_LENGTH));

        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> context.capture("task"))
                .withMessageContaining("value")
                .withMessageContaining("at most 8000");
    }

    @Test
    void anUnreadableValueIsNotOmitted() {
        for (String captured : List.of("{\"value\":{\"number\":1}}", "{\"value\":[]}", """
                {"value":["[{\\".type\\":\\"org.springframework.util.StopWatch\\"}]"]}""", "no JSON")) {
            assertThatExceptionOfType(HaException.class).isThrownBy(() -> context.restore(captured));
        }

        assertThat(value.get()).isNull();
    }
}

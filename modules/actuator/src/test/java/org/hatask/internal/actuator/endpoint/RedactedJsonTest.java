package org.hatask.internal.actuator.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.TaskState;
import org.hatask.internal.actuator.stored.ErrorReport;
import org.hatask.internal.durable.admin.ErrorGroup;
import org.hatask.internal.durable.model.TaskFailure;
import org.junit.jupiter.api.Test;

class RedactedJsonTest {

    record NewTexts(
            String id,
            URI uri,
            Object any,
            List<String> list,
            Set<String> set,
            Map<String, Long> byKey,
            List<Map<String, Long>> nested,
            Map<TaskState, String> byState) {}

    record NewFigures(long count, boolean paused, TaskState state, Duration age, Map<TaskState, Long> counts) {}

    @Test
    void aNewFieldOrSectionRevealsNoText() {
        String secret = "secret";
        NewTexts texts = new NewTexts(
                secret,
                URI.create(secret),
                new AtomicReference<>(secret),
                List.of(secret),
                Set.of(secret),
                Map.of(secret, 1L),
                List.of(Map.of(secret, 1L)),
                Map.of(TaskState.FAILED, secret));

        assertThat(RedactedJson.convert(Map.of("record", texts, "text", secret, "list", List.of(secret))))
                .asString()
                .contains("id=(hidden)")
                .doesNotContain(secret);
    }

    /** An exception that overrides {@code toString} decides how its text starts. */
    @Test
    void theStartOfAnErrorIsHiddenEvenIfItLooksLikeAClass() {
        ErrorGroup error = ErrorGroup.of(new TaskFailure(TaskFailure.Kind.THREW, "jane.doe: unknown login", null));
        ErrorReport.Group group = new ErrorReport.Group(
                error.id(), error.type(), error.pattern(), 1, 1, 0, Instant.EPOCH, Instant.EPOCH, List.of());

        assertThat(RedactedJson.convert(new ErrorReport(List.of(group), Map.of(error.type(), 1), 0, null)))
                .asString()
                .contains("count=1")
                .doesNotContain("jane.doe");
    }

    @Test
    void figuresStay() {
        NewFigures figures =
                new NewFigures(3, true, TaskState.FAILED, Duration.ofSeconds(2), Map.of(TaskState.FAILED, 3L));

        assertThat(RedactedJson.convert(figures)).isEqualTo(EndpointJson.convert(figures));
    }

    @Test
    void eachOpenFieldExists() {
        RedactedJson.OPEN.forEach((type, fields) -> assertThat(type.getRecordComponents())
                .extracting(RecordComponent::getName)
                .containsAll(fields));
    }
}

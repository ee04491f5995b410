package org.hatask.internal.durable.model;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.hatask.HaSchedule;
import org.hatask.Timing;
import org.hatask.internal.value.ScheduleValue;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Converts parts of stored tasks to and from JSON. Instants are written in ISO-8601, and null values are omitted. Unknown fields are
 * ignored, so that nodes of different versions can share a store.
 *
 * <p>Stored data is not trusted. For malformed or inconsistent JSON the read methods return an empty result and never throw. Thread-safe.
 */
public final class TaskJson {

    /** Accepts the same nesting as a node with Jackson 2. */
    public static final JsonFactory FACTORY = JsonFactory.builderWithJackson2Defaults()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(1000).build())
            .build();

    private static final ObjectMapper JSON = JsonMapper.builder(FACTORY)
            .configureForJackson2()
            .addModule(new SimpleModule()
                    .addAbstractTypeMapping(Timing.class, TimingValue.class)
                    .addAbstractTypeMapping(HaSchedule.Run.class, ScheduleValue.RunValue.class))
            .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(DateTimeFeature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS)
            .disable(DateTimeFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .changeDefaultPropertyInclusion(
                    any -> JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
            // An attempt is an array, because a database logs the attempts with each write of a task.
            .withConfigOverride(
                    TaskAttempt.class, type -> type.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.ARRAY)))
            .build();

    private static final ObjectWriter ATTEMPTS =
            JSON.writerFor(TaskAttempt[].class).with(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS);

    private TaskJson() {}

    /** Writes attempts with their times in milliseconds. */
    public static String writeAttempts(List<TaskAttempt> attempts) {
        return ATTEMPTS.writeValueAsString(attempts.toArray(new TaskAttempt[0]));
    }

    /** Reads a list of attempts. Returns empty if the JSON is invalid. */
    public static Optional<List<TaskAttempt>> readAttempts(String json) {
        return read(json, TaskAttempt[].class).map(Arrays::asList).filter(attempts -> !attempts.contains(null));
    }

    public static @Nullable String writeFailure(@Nullable TaskFailure failure) {
        return failure == null ? null : toJson(failure);
    }

    /** Reads a failure. Returns empty if the JSON is invalid. */
    public static Optional<TaskFailure> readFailure(String json) {
        return read(json, TaskFailure.class);
    }

    /** Turns a prefix of a written failure into the JSON of that failure without the serialized exception. */
    public static String failureWithoutError(String prefix) {
        // The search cannot match inside a JSON string, because quotes are escaped there.
        int start = prefix.indexOf(",\"error\":\"");
        return start < 0 ? prefix : prefix.substring(0, start) + "}";
    }

    public static String toJson(Object value) {
        return JSON.writeValueAsString(value);
    }

    /** Reads a value of a class that is not generic. Returns empty if the JSON is invalid. */
    public static <T> Optional<T> read(String json, Class<T> type) {
        try {
            return Optional.ofNullable(JSON.readValue(json, type));
        } catch (RuntimeException e) {
            return Optional.empty();
        }
    }
}

package org.hatask.internal.durable.model;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.hatask.HaSchedule;
import org.hatask.Timing;
import org.hatask.internal.value.ScheduleValue;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;

/**
 * Converts parts of stored tasks to and from JSON. Instants are written in ISO-8601, and null values are omitted. Unknown fields are
 * ignored, so that nodes of different versions can share a store.
 *
 * <p>Stored data is not trusted. For malformed or inconsistent JSON the read methods return an empty result and never throw. Thread-safe.
 */
public final class TaskJson {

    private static final ObjectMapper JSON = JsonMapper.builder()
            .addModule(new JavaTimeModule())
            .addModule(new SimpleModule()
                    .addAbstractTypeMapping(Timing.class, TimingValue.class)
                    .addAbstractTypeMapping(HaSchedule.Run.class, ScheduleValue.RunValue.class))
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(DeserializationFeature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS)
            .disable(SerializationFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .defaultPropertyInclusion(
                    JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
            // An attempt is an array, because a database logs the attempts with each write of a task.
            .withConfigOverride(
                    TaskAttempt.class, type -> type.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.ARRAY)))
            .build();

    private static final ObjectWriter ATTEMPTS =
            JSON.writerFor(TaskAttempt[].class).with(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS);

    private TaskJson() {}

    /** Writes attempts with their times in milliseconds. */
    public static String writeAttempts(List<TaskAttempt> attempts) {
        return write(ATTEMPTS, attempts.toArray(new TaskAttempt[0]));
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
        return write(JSON.writer(), value);
    }

    private static String write(ObjectWriter writer, Object value) {
        try {
            return writer.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("Cannot write " + value.getClass().getSimpleName() + " as JSON", e);
        }
    }

    /** Reads a value of a class that is not generic. Returns empty if the JSON is invalid. */
    public static <T> Optional<T> read(String json, Class<T> type) {
        try {
            return Optional.ofNullable(JSON.readValue(json, type));
        } catch (IOException | RuntimeException e) {
            return Optional.empty();
        }
    }
}

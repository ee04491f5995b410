package org.hatask.internal.durable.admin;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * Formats the stored exception of a task like {@link Throwable#printStackTrace}, for operators. Reads the JSON of the codec as a tree, so
 * no class of the application is needed or initialized. The text contains no field of an exception, because fields may hold secrets.
 */
public final class StackTraceText {

    private static final ObjectMapper JSON =
            JsonMapper.builder(TaskJson.FACTORY).configureForJackson2().build();
    private static final int MAX_EXCEPTIONS = 10;
    private static final int MAX_FRAMES = 64;
    private static final int MAX_MESSAGE = 2000;
    private static final int MAX_LINE = 300;

    /** The codec refers to a repeated object or type name by its index in these lists. */
    private final List<JsonNode> structures = new ArrayList<>();

    private final List<String> typeNames = new ArrayList<>();
    private final StringBuilder text = new StringBuilder();

    private StackTraceText() {}

    /** Returns null if the failure has no stored exception, or if the exception is corrupt. */
    public static @Nullable String of(@Nullable TaskFailure failure) {
        if (failure == null || failure.error() == null) {
            return null;
        }
        try {
            JsonNode parts = JSON.readTree(failure.error());
            return parts.path(0).path(0).isString() ? new StackTraceText().format(parts) : null;
        } catch (JacksonException e) {
            return null;
        }
    }

    /** @param parts the type names, the message and the exception */
    private String format(JsonNode parts) {
        index(parts);
        Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        JsonNode error = parts.path(2);
        seen.add(error);
        appendHeading(parts.path(0).path(0).asString(""), parts.path(1));
        appendFrames(error);
        for (error = causeOf(error); error.isObject() && seen.add(error); error = causeOf(error)) {
            if (seen.size() > MAX_EXCEPTIONS) {
                return text.append("... further causes are omitted\n").toString();
            }
            text.append("Caused by: ");
            appendHeading(
                    typeOf(error),
                    error.has(".message")
                            ? error.path(".message")
                            : error.path(".with").path(0));
            appendFrames(error);
        }
        return text.toString();
    }

    private void index(JsonNode node) {
        if (node.isContainer()) {
            structures.add(node);
            if (node.path(".type").isString()) {
                typeNames.add(node.path(".type").asString(""));
            }
            node.forEach(this::index);
        }
    }

    private JsonNode causeOf(JsonNode error) {
        JsonNode cause = error.path(".cause");
        int reference = cause.path(".ref").asInt(-1);
        return reference >= 0 && reference < structures.size() ? structures.get(reference) : cause;
    }

    private String typeOf(JsonNode error) {
        JsonNode type = error.path(".type");
        int index = type.isInt() ? type.asInt() : -1;
        String name = index >= 0 && index < typeNames.size()
                ? typeNames.get(index)
                : type.asString(Throwable.class.getName());
        return name.replace("-text", "");
    }

    private void appendHeading(String type, JsonNode message) {
        text.append(OneLine.of(type, MAX_LINE));
        if (message.isString()) {
            text.append(": ").append(OneLine.of(message.asString(""), MAX_MESSAGE));
        }
        text.append('\n');
    }

    private void appendFrames(JsonNode error) {
        JsonNode items = error.path(".trace");
        for (int i = 0; i + 3 < items.size() && i < 4 * MAX_FRAMES; i += 4) {
            int line = items.path(i + 3).asInt(-1);
            String source = items.path(i + 2).asString("Unknown Source") + (line < 0 ? "" : ":" + line);
            String frame = items.path(i).asString("") + "." + items.path(i + 1).asString("") + "(" + source + ")";
            text.append("\tat ").append(OneLine.of(frame, MAX_LINE)).append('\n');
        }
    }
}

package org.hatask.internal.execute;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hatask.internal.attempt.ApplicationVersion;
import org.hatask.internal.attempt.Trace;
import org.jspecify.annotations.Nullable;

/**
 * The context of a submitter, which is stored with a durable task. In the stored text, the first line has the values,
 * and each further line has a header of the trace as {@code name: value}. The last line is the
 * <em>stamp</em>, such as {@code version=2.4}: the version of the application that has serialized the task's arguments. A row of format 1 has
 * no stamp, and a node of that format ignores the line.
 *
 * @param values the result of {@code CallerContext.captureForStore}, which includes the user
 */
public record StoredContext(String values, Trace trace) {

    /** The maximum total length of the stored headers, in characters. A client of the application can choose the baggage. */
    static final int MAX_TRACE_LENGTH = 2000;

    private static final String STAMP = "\nversion=";

    /** The room for the stamp within {@link #MAX_TRACE_LENGTH}, because a node of format 1 counts it as a header. */
    private static final int MAX_STAMP_LENGTH = 80;

    /** Allows only printable ASCII, because trace values can appear in logs. */
    private static final Pattern HEADER = Pattern.compile("([!-9;-~]+): ([ -~]*)");

    private static final StoredContext NONE = new StoredContext("", Trace.NONE);

    /** Reads a stored text, and drops malformed headers. The headers are parsed only if a tracer needs them. */
    public static StoredContext parse(String text) {
        int end = text.indexOf('\n');
        if (end < 0) {
            return text.isEmpty() ? NONE : new StoredContext(text, Trace.NONE);
        }
        boolean hasOnlyStamp = text.startsWith(STAMP, end) && end == text.lastIndexOf('\n');
        return new StoredContext(
                text.substring(0, end), hasOnlyStamp ? Trace.NONE : () -> parseHeaders(text.substring(end)));
    }

    /** Adds the stamp to the result of {@link #text}. Code that copies stored arguments copies their context with its stamp instead. */
    public static String stamp(String text, ApplicationVersion writer) {
        return text + STAMP + writer.number();
    }

    /** Returns the version in the stamp of a stored text, or null if the text has no stamp. */
    public static @Nullable ApplicationVersion writer(String text) {
        int start = text.lastIndexOf(STAMP);
        if (start < 0) {
            return null;
        }
        int end = text.indexOf('\n', start + 1);
        return ApplicationVersion.of(text.substring(start + STAMP.length(), end < 0 ? text.length() : end));
    }

    private static Map<String, String> parseHeaders(String lines) {
        Map<String, String> headers = new HashMap<>();
        if (lines.length() <= MAX_TRACE_LENGTH) {
            lines.lines()
                    .map(HEADER::matcher)
                    .filter(Matcher::matches)
                    .forEach(header -> headers.put(header.group(1), header.group(2)));
        }
        return headers;
    }

    /** Returns the text to store. If the headers are too long, the longest are dropped, so that the ids of the trace remain. */
    public String text() {
        if (trace.headers().isEmpty()) {
            return values;
        }
        StringBuilder lines = new StringBuilder();
        List<String> shortestFirst = trace.headers().entrySet().stream()
                .map(header -> header.getKey() + ": " + header.getValue())
                .filter(HEADER.asMatchPredicate())
                .sorted(Comparator.comparingInt(String::length))
                .toList();
        for (String line : shortestFirst) {
            if (lines.length() + line.length() < MAX_TRACE_LENGTH - MAX_STAMP_LENGTH) {
                lines.append('\n').append(line);
            }
        }
        return values + lines;
    }
}

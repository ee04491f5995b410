package org.hatask.internal.execute;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hatask.internal.attempt.Trace;

/**
 * The context of a submitter, which is stored with a durable task. In the stored text, the first line has the values,
 * and each further line has a header of the trace as {@code name: value}. The last line is the
 * <em>stamp</em> {@code version=}, which only nodes of formats 2 and 3 read. They drop the unknown fields of the arguments if the stamp
 * is missing, or names a lower version of the application than theirs.
 *
 * @param values the result of {@code CallerContext.captureForStore}, which includes the user
 */
public record StoredContext(String values, Trace trace) {

    /** The maximum total length of the stored headers, in characters. A client of the application can choose the baggage. */
    static final int MAX_TRACE_LENGTH = 2000;

    private static final String STAMP = "\nversion=";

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
    public static String stamp(String text) {
        return text + STAMP;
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
            if (lines.length() + line.length() < MAX_TRACE_LENGTH - STAMP.length()) {
                lines.append('\n').append(line);
            }
        }
        return values + lines;
    }
}

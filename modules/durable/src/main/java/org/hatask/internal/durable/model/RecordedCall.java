package org.hatask.internal.durable.model;

/**
 * The stored form of a call of a durable task. If the call has a caller context, the first line is {@code #} followed by the context.
 * The serialized arguments follow.
 *
 * @param context the propagated context of the caller as one line; empty if there is none
 * @param arguments the serialized arguments, which never start with {@code #}
 */
public record RecordedCall(String context, String arguments) {

    public static RecordedCall of(TaskRecord record) {
        return parse(record.arguments());
    }

    static RecordedCall parse(String text) {
        int end = text.startsWith("#") ? text.indexOf('\n') : -1;
        return end < 0 ? new RecordedCall("", text) : new RecordedCall(text.substring(1, end), text.substring(end + 1));
    }

    /** Returns the text that is stored in the record. */
    public String text() {
        return context.isEmpty() ? arguments : "#" + context + "\n" + arguments;
    }
}

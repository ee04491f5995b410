package org.hatask.internal.durable;

import org.hatask.spi.TaskRecord;

/**
 * What a record keeps of the call: the arguments, and above them, in a line of its own that begins with {@code #}, what the
 * application names of the caller's context.
 *
 * @param context one line; empty for nothing
 * @param arguments as the codec writes them, which never begin with that character
 */
record RecordedCall(String context, String arguments) {

    static RecordedCall of(TaskRecord record) {
        // Those of a schedule can be changed.
        String text = record.recurrence() == null
                ? record.arguments()
                : record.recurrence().arguments();
        int end = text.startsWith("#") ? text.indexOf('\n') : -1;
        return end < 0 ? new RecordedCall("", text) : new RecordedCall(text.substring(1, end), text.substring(end + 1));
    }

    /** As the record has it. */
    String text() {
        return context.isEmpty() ? arguments : "#" + context + "\n" + arguments;
    }
}

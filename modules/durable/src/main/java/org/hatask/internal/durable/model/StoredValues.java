package org.hatask.internal.durable.model;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Normalizes the texts and times of a {@link TaskRecord} and its parts. These values are read from a store, so they are
 * untrusted. A line break in such a text could forge a log entry.
 */
final class StoredValues {

    private static final Instant LATEST_TIME = Instant.parse("9999-12-31T23:59:59.999Z");

    private StoredValues() {}

    /** Truncates a time to milliseconds, and rejects a time that not every database can hold. */
    static Instant time(Instant time) {
        if (time.isBefore(Instant.EPOCH) || time.isAfter(LATEST_TIME)) {
            throw new IllegalArgumentException("its time " + time + " is not between 1970 and 9999");
        }
        return time.truncatedTo(ChronoUnit.MILLIS);
    }

    /** Returns whether the text contains no character that {@link #oneLine} would replace. */
    static boolean isOneLine(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (!isPrintable(text.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    /** Replaces each control character with a space. */
    static String oneLine(String text) {
        return isOneLine(text) ? text : oneLine(text, text.length());
    }

    /** Replaces each control character with a space, and shortens a longer text with an ellipsis. */
    static String oneLine(String text, int maxLength) {
        boolean isLong = text.length() > maxLength;
        StringBuilder clean = new StringBuilder(Math.min(text.length(), maxLength));
        for (int i = 0; i < (isLong ? maxLength - 1 : text.length()); i++) {
            char c = text.charAt(i);
            clean.append(isPrintable(c) ? c : ' ');
        }
        return isLong ? clean.append('…').toString() : clean.toString();
    }

    private static boolean isPrintable(char c) {
        return switch (Character.getType(c)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.UNASSIGNED -> false;
            default -> true;
        };
    }
}

package org.hatask.internal.attempt;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@code spring.application.version} that orders the releases of an application.
 *
 * @param number digits and dots, such as {@code 1.2.3}; empty if the version is missing or cannot be compared
 */
public record ApplicationVersion(String number) {

    private static final ApplicationVersion NONE = new ApplicationVersion("");

    /** Matches {@code 7}, {@code v1.2} and {@code 1.2.3-SNAPSHOT}, but no Git hash. */
    private static final Pattern VERSION =
            Pattern.compile("[vV]?(?:(\\d{1,6})|(\\d{1,18}(?:\\.\\d{1,18}){1,31})(?:[-+.].*)?)");

    /** Parses any text, also an untrusted one. */
    public static ApplicationVersion of(@Nullable String text) {
        if (text == null || text.isEmpty()) {
            return NONE;
        }
        Matcher matcher = VERSION.matcher(text);
        return matcher.matches() ? new ApplicationVersion(matcher.group(matcher.group(1) != null ? 1 : 2)) : NONE;
    }

    /** Returns false also if the versions cannot be compared. */
    public boolean isHigherThan(ApplicationVersion other) {
        if (number.isEmpty() || other.number.isEmpty() || equals(other)) {
            return false;
        }
        long[] own = parts();
        long[] others = other.parts();
        int length = Math.max(own.length, others.length);
        return Arrays.compare(Arrays.copyOf(own, length), Arrays.copyOf(others, length)) > 0;
    }

    private long[] parts() {
        return Stream.of(number.split("\\.")).mapToLong(Long::parseLong).toArray();
    }
}

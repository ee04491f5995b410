package org.hatask.internal.autoconfigure.properties;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/** Rejects an invalid value with a message that names the property, its value and the valid values. */
final class ValueChecks {

    private static final Pattern PERCENT = Pattern.compile("(\\d{1,4})\\s*%");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._:-]{0,127}");
    private static final Pattern CLUSTER_NAME = Pattern.compile("(?!\\.+$)[A-Za-z0-9._:-]{1,128}");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[\\w.-]+}");

    private ValueChecks() {}

    static void require(boolean valid, String property, @Nullable Object value, String expected) {
        if (!valid) {
            throw new IllegalArgumentException(
                    property + " is '" + (value instanceof Duration duration ? Durations.format(duration) : value)
                            + "' but must be " + expected + ".");
        }
    }

    /** Names an unresolved placeholder, which Spring Boot binds as text. Other errors do not show the value of a secret. */
    static void requireResolved(String property, @Nullable String secret) {
        if (secret != null && PLACEHOLDER.matcher(secret).matches()) {
            throw new IllegalArgumentException(property + " is the placeholder " + secret + ", which has no value."
                    + " Set that variable, or move the property to a profile that only production uses.");
        }
    }

    static void requirePositive(String property, Duration value) {
        require(!value.isZero() && !value.isNegative(), property, value, "more than zero");
    }

    static void requireSecondToDay(String property, Duration value) {
        require(value.toSeconds() >= 1 && value.toHours() < 24, property, value, "at least 1s and less than a day");
    }

    static void requireName(String property, @Nullable String name) {
        require(
                !StringUtils.hasText(name) || NAME.matcher(String.valueOf(name)).matches(),
                property,
                name,
                "letters, digits, dots, colons, hyphens and underscores, starting with a letter or digit");
    }

    /** Also accepts a name that is derived from {@code spring.application.name}, such as {@code -desk-}. */
    static void requireClusterName(@Nullable String name) {
        require(
                !StringUtils.hasText(name)
                        || CLUSTER_NAME.matcher(String.valueOf(name)).matches(),
                "ha.cluster",
                name,
                "up to 128 letters, digits, dots, colons, hyphens and underscores, and not only dots");
    }

    static void requirePercent(String property, String text, int min, int max) {
        require(
                percent(text) >= min && percent(text) <= max,
                property,
                text,
                "a whole percentage from " + min + "% to " + max + "%, written with the % sign");
    }

    /** Returns 20 for 20%, or -1 for other text. A bare number is invalid, because 1 could mean 1% or 100%. */
    static int percent(String text) {
        Matcher matcher = PERCENT.matcher(text.strip());
        return matcher.matches() ? Integer.parseInt(matcher.group(1)) : -1;
    }
}

package org.hatask.internal.autoconfigure;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Rejects values of the cluster key ({@code ha.security.key}) that could be guessed: short keys, text, repetitions and
 * sequences. Random bytes almost never look like these.
 */
final class SecretCheck {

    private static final int MIN_BYTES = 32;

    private static final Pattern HEXADECIMAL = Pattern.compile("[0-9a-fA-F\\s]+");

    private SecretCheck() {}

    /**
     * Returns why the key is rejected, such as "is blank", or empty if the key is acceptable. The caller puts the
     * property name in front. The result never contains the key.
     */
    static Optional<String> problem(String key) {
        if (key.isBlank()) {
            return Optional.of("is blank");
        }
        String encodedKey = key.strip();
        byte[] bytes;
        try {
            bytes = bytes(encodedKey);
        } catch (IllegalArgumentException e) {
            return Optional.of("is not Base64");
        }
        String decodedKey = new String(bytes, StandardCharsets.ISO_8859_1).strip();
        // Two hexadecimal digits carry only one byte, so such a key is shorter than its decoded bytes suggest.
        String hexDigits = isHexadecimal(encodedKey) ? encodedKey : isHexadecimal(decodedKey) ? decodedKey : null;
        int keyLength = hexDigits == null ? bytes.length : hexDigits.length() / 2;
        if (keyLength < MIN_BYTES) {
            return Optional.of("has " + keyLength + " bytes, which is too short");
        }
        if (isPattern(encodedKey) || isPattern(decodedKey)) {
            return Optional.of("is a sample value or a pattern, which can be guessed");
        }
        if (hexDigits == null && (isPrintable(decodedKey) || isWords(encodedKey))) {
            return Optional.of("is text rather than random bytes in Base64, which can be guessed");
        }
        return Optional.empty();
    }

    /**
     * Decodes the key.
     *
     * @throws IllegalArgumentException if the key is not Base64
     */
    static byte[] bytes(String key) {
        return Base64.getDecoder().decode(key.strip());
    }

    /**
     * Detects hexadecimal digits, which some tools generate. The digits happen to be valid Base64, so users configure
     * them either directly or after encoding them in Base64.
     */
    private static boolean isHexadecimal(String text) {
        return HEXADECIMAL.matcher(text).matches();
    }

    /** Detects repetitions and sequences, in which the differences between neighboring characters repeat. */
    private static boolean isPattern(String text) {
        int steps = text.length() - 1;
        for (int period = 1; period <= text.length() / 2; period++) {
            int repeatedSteps = 0;
            for (int i = period; i < steps; i++) {
                repeatedSteps += step(text, i) == step(text, i - period) ? 1 : 0;
            }
            // At least 75% of the differences equal the difference one period earlier.
            if (4 * repeatedSteps >= 3 * (steps - period)) {
                return true;
            }
        }
        return false;
    }

    private static int step(String text, int i) {
        return text.charAt(i + 1) - text.charAt(i);
    }

    /**
     * Detects text that is valid Base64 by accident. Indicators are letters of only one case, runs of lowercase
     * letters, many vowels and ascending characters. About one random key in a million is rejected.
     */
    private static boolean isWords(String text) {
        long lowercase = text.chars().filter(Character::isLowerCase).count();
        long uppercase = text.chars().filter(Character::isUpperCase).count();
        if (Math.min(lowercase, uppercase) <= 2) {
            return true;
        }
        // A generated 32-byte key ends with '='. A value without that padding may be a typed phrase with '+' or '/'
        // between the words, so these characters are ignored.
        String key = text.endsWith("=") ? text : text.replaceAll("[+/]", "");
        int indicators = 0;
        for (int i = 1; i < key.length(); i++) {
            indicators += Character.isLowerCase(key.charAt(i)) && Character.isLetter(key.charAt(i - 1)) ? 1 : 0;
            indicators += "aeiouAEIOU".indexOf(key.charAt(i)) >= 0 ? 1 : 0;
            indicators += step(key, i - 1) == 1 ? 1 : 0;
        }
        // Random Base64 has about half an indicator per character, and words have more than one.
        return indicators >= key.length();
    }

    /**
     * Returns whether at least five in six characters are printable ASCII, which tolerates a few accented letters. Only
     * two in five random bytes are printable.
     */
    private static boolean isPrintable(String text) {
        long printable = text.chars()
                .filter(c -> c >= ' ' && c < 0x7f || Character.isWhitespace(c))
                .count();
        return 6 * printable >= 5 * text.length();
    }
}

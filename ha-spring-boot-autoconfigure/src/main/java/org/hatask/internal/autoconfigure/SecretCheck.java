package org.hatask.internal.autoconfigure;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Whether a configured key is one that nobody can guess. What random bytes as good as never look like is refused: text,
 * repetitions, sequences.
 */
final class SecretCheck {

    private static final int MIN_BYTES = 32;

    private static final Pattern HEXADECIMAL = Pattern.compile("[0-9a-fA-F\\s]+");

    private SecretCheck() {}

    /** What is wrong with it, as the end of a sentence that does not show it; empty when it is fine. */
    static Optional<String> problem(String key) {
        if (key.isBlank()) {
            return Optional.of("is blank");
        }
        String text = key.strip();
        byte[] bytes;
        try {
            bytes = bytes(text);
        } catch (IllegalArgumentException e) {
            return Optional.of("is not Base64");
        }
        String plain = new String(bytes, StandardCharsets.ISO_8859_1).strip();
        String digits = isHexadecimal(text) ? text : isHexadecimal(plain) ? plain : null;
        int length = digits == null ? bytes.length : digits.length() / 2;
        if (length < MIN_BYTES) {
            return Optional.of("has " + length + " bytes, which is too short");
        }
        if (isPattern(text) || isPattern(plain)) {
            return Optional.of("is a sample value or a pattern, which anybody can guess");
        }
        if (digits == null && (isPrintable(plain) || isWords(text))) {
            return Optional.of("is text rather than random bytes in Base64, which can be guessed");
        }
        return Optional.empty();
    }

    /**
     * @throws IllegalArgumentException when it is not Base64
     */
    static byte[] bytes(String key) {
        return Base64.getDecoder().decode(key.strip());
    }

    /** As some tools write random bytes. These digits are Base64 by accident, or in it. */
    private static boolean isHexadecimal(String text) {
        return HEXADECIMAL.matcher(text).matches();
    }

    /** Something repeated, or a sequence: the steps from one to the next are the same again and again. */
    private static boolean isPattern(String text) {
        int steps = text.length() - 1;
        for (int period = 1; period <= text.length() / 2; period++) {
            int same = 0;
            for (int i = period; i < steps; i++) {
                same += step(text, i) == step(text, i - period) ? 1 : 0;
            }
            if (4 * same >= 3 * (steps - period)) {
                return true;
            }
        }
        return false;
    }

    private static int step(String text, int i) {
        return text.charAt(i + 1) - text.charAt(i);
    }

    /**
     * Base64 by accident: letters of one case, or words and numbers, in which one small letter follows another, a third are vowels, and
     * some count up. Of random bytes, one key in a million looks so.
     */
    private static boolean isWords(String text) {
        long small = text.chars().filter(Character::isLowerCase).count();
        long capital = text.chars().filter(Character::isUpperCase).count();
        if (Math.min(small, capital) <= 2) {
            return true;
        }
        // 32 bytes end with padding. Where there is none, these two may stand between words.
        String key = text.endsWith("=") ? text : text.replaceAll("[+/]", "");
        int signs = 0;
        for (int i = 1; i < key.length(); i++) {
            signs += Character.isLowerCase(key.charAt(i)) && Character.isLetter(key.charAt(i - 1)) ? 1 : 0;
            signs += "aeiouAEIOU".indexOf(key.charAt(i)) >= 0 ? 1 : 0;
            signs += step(key, i - 1) == 1 ? 1 : 0;
        }
        return signs >= key.length();
    }

    /** Or nearly: it may have umlauts. Of random bytes, two in five are printable. */
    private static boolean isPrintable(String text) {
        long printable = text.chars()
                .filter(c -> c >= ' ' && c < 0x7f || Character.isWhitespace(c))
                .count();
        return 6 * printable >= 5 * text.length();
    }
}

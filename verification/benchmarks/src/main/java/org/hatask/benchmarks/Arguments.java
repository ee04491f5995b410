package org.hatask.benchmarks;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses arguments of the form {@code --name=value}. An invalid argument causes an {@link IllegalArgumentException}. */
public final class Arguments {

    private final Map<String, String> given = new LinkedHashMap<>();

    public Arguments(String... args) {
        for (String arg : args) {
            String[] parts = arg.split("=", 2);
            if (parts.length != 2 || !parts[0].startsWith("--")) {
                throw new IllegalArgumentException("'" + arg + "' is not of the form --name=value.");
            }
            given.put(parts[0].substring(2), parts[1]);
        }
    }

    public String text(String name, String otherwise) {
        String text = given.remove(name);
        return text == null ? otherwise : text;
    }

    public int number(String name, int otherwise, int atLeast) {
        String text = text(name, "" + otherwise);
        try {
            int number = Integer.parseInt(text);
            if (number >= atLeast) {
                return number;
            }
        } catch (NumberFormatException e) {
            // Reported below, like a number that is too small.
        }
        throw new IllegalArgumentException(
                "--" + name + " is '" + text + "' but must be a number of at least " + atLeast + ".");
    }

    /** Splits text at spaces. */
    public static List<String> words(String text) {
        return Arrays.stream(text.split(" ")).filter(word -> !word.isEmpty()).toList();
    }

    /** Fails if any option has not been read. Call this method after reading all options. */
    public void nothingElse() {
        if (!given.isEmpty()) {
            throw new IllegalArgumentException(
                    "There is no option " + String.join(", ", given.keySet()) + " for this benchmark.");
        }
    }
}

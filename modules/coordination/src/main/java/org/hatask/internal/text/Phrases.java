package org.hatask.internal.text;

import java.util.Collection;
import java.util.List;

/** Builds the parts of a message whose grammar depends on a number. */
public final class Phrases {

    private Phrases() {}

    /** Returns the number with its words, such as "1 task was" or "2 tasks were". */
    public static String count(long number, String one, String many) {
        return number + " " + (number == 1 ? one : many);
    }

    /** Returns "a", "a and b" or "a, b and c". */
    public static String list(Collection<String> items) {
        List<String> all = List.copyOf(items);
        return all.size() < 2
                ? String.join("", all)
                : String.join(", ", all.subList(0, all.size() - 1)) + " and " + all.getLast();
    }

    /**
     * Returns a sentence that names all things of a kind, such as "The only group is imports."
     *
     * @param kind a noun whose plural ends in s
     */
    public static String existing(String kind, Collection<String> names) {
        return switch (names.size()) {
            case 0 -> "There are no " + kind + "s.";
            case 1 -> "The only " + kind + " is " + list(names) + ".";
            default -> "The " + kind + "s are " + list(names) + ".";
        };
    }
}

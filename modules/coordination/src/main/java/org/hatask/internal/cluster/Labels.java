package org.hatask.internal.cluster;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.text.OneLine;

/** The rules for labels. A label names an ability of a node ({@code ha.node.labels}) that a task or a group can require. */
public final class Labels {

    private static final int MAX_COUNT = 32;
    private static final int MAX_DESCRIPTION = 200;
    private static final Pattern LABEL = Pattern.compile("[A-Za-z0-9._-]{1,50}");

    /** Describes valid labels, for error messages. */
    public static final String SYNTAX =
            "at most " + MAX_COUNT + " labels, each of up to 50 letters, digits, dots, hyphens and underscores";

    private Labels() {}

    /** Splits declared values at commas, so that a placeholder can stand for several labels or for none. Does not validate the labels. */
    public static Set<String> parse(Stream<String> values) {
        return values.flatMap(value -> Stream.of(value.split(",")))
                .map(String::strip)
                .filter(label -> !label.isEmpty())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns whether a node may have, or a task may require, these labels. */
    public static boolean areValid(Collection<String> labels) {
        return labels.size() <= MAX_COUNT && labels.stream().allMatch(Labels::isValid);
    }

    static boolean isValid(String label) {
        return LABEL.matcher(label).matches();
    }

    /** Returns the required labels that the node does not have. */
    public static Set<String> missing(Set<String> required, Node node) {
        if (required.isEmpty()) {
            return required;
        }
        Set<String> missing = new TreeSet<>(required);
        missing.removeAll(node.labels());
        return missing;
    }

    /** Describes labels for a message, such as {@code the label gpu} or {@code the labels eu, gpu}. */
    public static String describe(Set<String> labels) {
        return (labels.size() == 1 ? "the label " : "the labels ")
                + OneLine.of(String.join(", ", new TreeSet<>(labels)), MAX_DESCRIPTION);
    }
}

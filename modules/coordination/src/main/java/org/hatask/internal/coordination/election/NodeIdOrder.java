package org.hatask.internal.coordination.election;

import java.util.Comparator;
import java.util.Locale;
import java.util.regex.Pattern;

/** Orders node ids naturally: sequences of digits are compared as numbers and all other characters as text, so n9 precedes n10. */
public final class NodeIdOrder {

    /** The second comparison separates 01 from 1, which are different ids. */
    public static final Comparator<String> INSTANCE =
            Comparator.comparing(NodeIdOrder::sortKey).thenComparing(Comparator.naturalOrder());

    private static final Pattern NUMBER = Pattern.compile("0*(\\d+)");

    private NodeIdOrder() {}

    /** Replaces the leading zeros of each number with the count of its digits, so that a longer number sorts later. */
    private static String sortKey(String id) {
        return NUMBER.matcher(id)
                .replaceAll(number ->
                        String.format(Locale.ROOT, "%03d$1", number.group(1).length()));
    }
}

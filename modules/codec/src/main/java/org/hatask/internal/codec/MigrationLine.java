package org.hatask.internal.codec;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.hatask.internal.codec.format.StateWriter;
import org.jspecify.annotations.Nullable;

/** Writes the Java statement with which a migration removes one field from a {@link ValueTree}. Used once. */
final class MigrationLine {

    /** The names are untrusted input, which must not forge a log line or code. */
    private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}_$.:/ -]{1,200}");

    private static final int MAX_DEPTH = 10;

    private final Object owner;
    private final String field;
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());

    /** @param owner the node that has the field */
    MigrationLine(Object owner, String field) {
        this.owner = owner;
        this.field = field;
    }

    /** Returns the statement, which applies to all elements of each list on the path, or null if there is no short and safe one. */
    @Nullable
    String inMembers(Map<?, ?> members, String variable, int depth) {
        for (Map.Entry<?, ?> member : members.entrySet()) {
            String rest = isSafe(member.getKey()) ? in(member.getValue(), depth + 1) : null;
            if (rest != null) {
                return "if (" + variable + ".get(\"" + member.getKey() + "\") instanceof " + rest;
            }
        }
        return null;
    }

    /** Returns the part of the statement that follows {@code instanceof}. */
    @SuppressWarnings("ReferenceEquality") // An equal node can be at another place.
    private @Nullable String in(@Nullable Object node, int depth) {
        if (depth > MAX_DEPTH || !(node instanceof Map || node instanceof List) || !seen.add(node)) {
            return null;
        }
        String name = "v" + depth;
        if (node instanceof Map<?, ?> members && node == owner && members.containsKey(field) && isSafe(field)) {
            // Another subtype may still have a field of this name.
            Object type = members.get(StateWriter.TYPE);
            String ofType = isSafe(type) ? " && \"" + type + "\".equals(" + name + ".get(\".type\"))" : "";
            return "Map<?, ?> " + name + ofType + ") " + name + ".remove(\"" + field + "\");";
        }
        if (node instanceof Map<?, ?> members) {
            String rest = inMembers(members, name, depth);
            return rest == null ? null : "Map<?, ?> " + name + ") " + rest;
        }
        for (Object element : (List<?>) node) {
            String rest = in(element, depth + 1);
            if (rest != null) {
                return "List<?> v%1$s) for (Object e%1$s : v%1$s) if (e%1$s instanceof ".formatted(depth) + rest;
            }
        }
        return null;
    }

    private static boolean isSafe(@Nullable Object name) {
        return name instanceof String text && NAME.matcher(text).matches();
    }
}

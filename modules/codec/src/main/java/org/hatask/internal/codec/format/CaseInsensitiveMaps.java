package org.hatask.internal.codec.format;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.springframework.util.LinkedCaseInsensitiveMap;

/**
 * Keeps the lookups of a map that ignores the case of its keys, but of which only the entries can be copied: a wrapper
 * of the JDK or a library's map. A wrapper does not show the map behind it, so one lookup decides.
 */
final class CaseInsensitiveMaps {

    private static final Class<?> UNMODIFIABLE =
            Collections.unmodifiableMap(new HashMap<>()).getClass();

    private CaseInsensitiveMaps() {}

    /** Returns the shape of Spring's case-insensitive map for such a map, and otherwise the shape of the map's class. */
    static Shape select(ValuePosition position, Shape shape, Map<?, ?> map) throws ValueCodecException {
        boolean copiesOnlyEntries = map.getClass() == UNMODIFIABLE
                || (shape.type() == LinkedHashMap.class && map.getClass() != LinkedHashMap.class);
        if (!copiesOnlyEntries || !ignoresCase(map)) {
            return shape;
        }
        long distinctKeys = map.keySet().stream()
                .filter(String.class::isInstance)
                .map(key -> ((String) key).toLowerCase(Locale.ROOT))
                .distinct()
                .count();
        if (distinctKeys != map.size() || !position.accepts(LinkedCaseInsensitiveMap.class)) {
            throw new ValueCodecException("is a map that ignores the case of its keys, which a copy would not do; pass"
                    + " a TreeMap with String.CASE_INSENSITIVE_ORDER, or a HashMap if the case may count");
        }
        return position.shape(LinkedCaseInsensitiveMap.class);
    }

    private static boolean ignoresCase(Map<?, ?> map) {
        for (Object key : map.keySet()) {
            if (key instanceof String text) {
                for (int i = 0; i < text.length(); i++) {
                    char letter = text.charAt(i);
                    char other = Character.isLowerCase(letter)
                            ? Character.toUpperCase(letter)
                            : Character.toLowerCase(letter);
                    if (other != letter) {
                        return findsAbsentKey(map, text.replace(letter, other));
                    }
                }
            } else if (key != null) {
                return false;
            }
        }
        return false;
    }

    private static boolean findsAbsentKey(Map<?, ?> map, String key) {
        try {
            return map.containsKey(key) && map.keySet().stream().noneMatch(key::equals);
        } catch (RuntimeException e) {
            // A comparator may accept only the keys that it knows.
            return false;
        }
    }
}

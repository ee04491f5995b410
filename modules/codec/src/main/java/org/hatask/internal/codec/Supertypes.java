package org.hatask.internal.codec;

import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks a class against the types of optional libraries, without loading those types. */
public final class Supertypes {

    private Supertypes() {}

    /** Returns whether the class is, extends or implements one of the types with these full names. */
    public static boolean include(@Nullable Class<?> type, Set<String> names) {
        return type != null
                && (names.contains(type.getName())
                        || include(type.getSuperclass(), names)
                        || Arrays.stream(type.getInterfaces()).anyMatch(each -> include(each, names)));
    }
}

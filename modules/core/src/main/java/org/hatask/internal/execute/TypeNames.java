package org.hatask.internal.execute;

import java.util.ArrayList;
import java.util.List;

/** Lists the names of an exception's class and superclasses. Exceptions from other nodes are matched by these names. */
final class TypeNames {

    private TypeNames() {}

    static List<String> of(Throwable error) {
        List<String> names = new ArrayList<>();
        for (Class<?> type = error.getClass(); type != null && type != Object.class; type = type.getSuperclass()) {
            names.add(type.getName());
        }
        return names;
    }
}

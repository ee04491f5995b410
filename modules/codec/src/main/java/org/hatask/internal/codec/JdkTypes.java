package org.hatask.internal.codec;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Looks up the serializable JDK types by class or by name. */
final class JdkTypes {

    private static final Map<Class<?>, JdkType> BY_CLASS = new HashMap<>();
    private static final Map<String, JdkType> BY_NAME = new HashMap<>();

    /** The public supertypes of JDK-internal implementation classes. The first match applies. */
    private static final Map<Class<?>, JdkType> FAMILIES = new LinkedHashMap<>();

    static {
        JdkValues.all().forEach(type -> BY_CLASS.put(type.key(), type));
        BY_CLASS.putAll(JdkContainers.all());
        BY_CLASS.values().forEach(type -> BY_NAME.put(type.name(), type));
        FAMILIES.putAll(JdkValues.families());
        FAMILIES.put(EnumSet.class, BY_CLASS.get(EnumSet.class));
    }

    private JdkTypes() {}

    /** Returns the type as which instances of this class are serialized, or null if there is none. */
    static @Nullable JdkType of(Class<?> type) {
        JdkType exact = BY_CLASS.get(type);
        if (exact != null || !isJdkClass(type)) {
            return exact;
        }
        Class<?> plain = JdkContainers.standardClass(type);
        return FAMILIES.entrySet().stream()
                .filter(family -> family.getKey().isAssignableFrom(type))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(plain == null ? null : BY_CLASS.get(plain));
    }

    static @Nullable JdkType byName(String name) {
        return BY_NAME.get(name);
    }

    /** Returns whether this JDK type is a supertype of at least one serializable type. */
    static boolean isSupertype(Class<?> type) {
        return BY_CLASS.values().stream().anyMatch(known -> type.isAssignableFrom(known.key()));
    }

    static boolean isJdkClass(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader == ClassLoader.getPlatformClassLoader();
    }
}

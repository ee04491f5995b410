package org.hatask.internal.codec;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The types of the JDK that can travel. */
final class JdkTypes {

    private static final Map<Class<?>, JdkType> BY_CLASS = new HashMap<>();
    private static final Map<String, JdkType> BY_NAME = new HashMap<>();

    /** Types whose values are of classes that the JDK hides; the first that fits counts. */
    private static final Map<Class<?>, JdkType> FAMILIES = new LinkedHashMap<>();

    static {
        JdkValues.all().forEach(type -> BY_CLASS.put(type.key(), type));
        BY_CLASS.putAll(JdkContainers.all());
        BY_CLASS.values().forEach(type -> BY_NAME.put(type.name(), type));
        FAMILIES.putAll(JdkValues.families());
        FAMILIES.put(EnumSet.class, BY_CLASS.get(EnumSet.class));
    }

    private JdkTypes() {}

    /** As what values of this class travel; null when they do not. */
    static @Nullable JdkType of(Class<?> type) {
        JdkType exact = BY_CLASS.get(type);
        if (exact != null || !isOfJdk(type)) {
            return exact;
        }
        Class<?> plain = JdkContainers.plain(type);
        return FAMILIES.entrySet().stream()
                .filter(family -> family.getKey().isAssignableFrom(type))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(plain == null ? null : BY_CLASS.get(plain));
    }

    static @Nullable JdkType named(String name) {
        return BY_NAME.get(name);
    }

    /** Whether something that can travel may be declared as this type, which is one of the JDK. */
    static boolean isSupertype(Class<?> type) {
        return BY_CLASS.values().stream().anyMatch(known -> type.isAssignableFrom(known.key()));
    }

    static boolean isOfJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader == ClassLoader.getPlatformClassLoader();
    }
}

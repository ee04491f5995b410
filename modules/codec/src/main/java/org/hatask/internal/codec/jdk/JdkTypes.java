package org.hatask.internal.codec.jdk;

import java.net.InetAddress;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.AbstractMap.SimpleEntry;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TimeZone;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.codec.format.JdkClasses;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the serializable JDK types, which {@link JdkValues} and {@link JdkContainers} register, by class or by name.
 */
public final class JdkTypes {

    private static final Map<Class<?>, JdkType> BY_CLASS = new HashMap<>();
    private static final Map<String, JdkType> BY_NAME = new HashMap<>();

    /** The public supertypes of JDK-internal implementation classes. The first match applies. */
    private static final Map<Class<?>, JdkType> FAMILIES = new LinkedHashMap<>();

    /** Remembers the searches in the families. The keys are classes of the JDK, so no class loader is kept alive. */
    private static final Map<Class<?>, Optional<JdkType>> BY_FAMILY = new ConcurrentHashMap<>();

    static {
        JdkValues.all().forEach(type -> BY_CLASS.put(type.key(), type));
        BY_CLASS.putAll(JdkContainers.all());
        BY_CLASS.values().forEach(type -> BY_NAME.put(type.name(), type));
        for (Class<?> type :
                List.of(ZoneId.class, Path.class, Charset.class, TimeZone.class, InetAddress.class, EnumSet.class)) {
            FAMILIES.put(type, BY_CLASS.get(type));
        }
        // The reversed view of a LinkedList is a subclass, and its copy must still be a Deque.
        FAMILIES.put(LinkedList.class, BY_CLASS.get(LinkedList.class));
        FAMILIES.put(Map.Entry.class, BY_CLASS.get(SimpleEntry.class));
    }

    private JdkTypes() {}

    /** Returns the type as which instances of this class are serialized, or null if there is none. */
    public static @Nullable JdkType of(Class<?> type) {
        JdkType exact = BY_CLASS.get(type);
        if (exact != null || !JdkClasses.isJdkClass(type)) {
            return exact;
        }
        return BY_FAMILY
                .computeIfAbsent(type, _ -> Optional.ofNullable(ofFamily(type)))
                .orElse(null);
    }

    private static @Nullable JdkType ofFamily(Class<?> type) {
        Class<?> standardContainer = JdkClasses.standardClass(type);
        return FAMILIES.entrySet().stream()
                .filter(family -> family.getKey().isAssignableFrom(type))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(standardContainer == null ? null : BY_CLASS.get(standardContainer));
    }

    public static @Nullable JdkType byName(String name) {
        return BY_NAME.get(name);
    }

    /** Returns whether this JDK type is a supertype of at least one serializable type. */
    public static boolean isSupertype(Class<?> type) {
        return BY_CLASS.values().stream().anyMatch(known -> type.isAssignableFrom(known.key()));
    }
}

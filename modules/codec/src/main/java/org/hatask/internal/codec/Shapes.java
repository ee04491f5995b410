package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Knows for every class how its values travel, or why they do not. What is checked when the application starts, and what writes and
 * reads, ask here. Thread-safe.
 */
final class Shapes {

    private final Map<DeclaredType, Place> places = new ConcurrentHashMap<>();

    Place place(Type type) {
        return place(DeclaredType.of(type));
    }

    Place place(DeclaredType type) {
        Place known = places.get(type);
        return known != null ? known : places.computeIfAbsent(type, declared -> new Place(declared, this));
    }

    static Class<?> boxed(Class<?> type) {
        return ClassUtils.resolvePrimitiveIfNecessary(type);
    }

    /** What a value of the declared type has that says nothing else; null when every value says it. */
    @Nullable
    Shape expected(Place place) throws NotPortableException {
        Class<?> declared = boxed(place.declared().raw());
        Class<?> usual = JdkTypes.isOfJdk(declared) ? JdkContainers.usual(declared) : declared;
        boolean said = usual == Object.class || Modifier.isAbstract(usual.getModifiers()) && !isConcrete(usual);
        return said ? null : place.shape(usual);
    }

    /** Whether it can be written although it is abstract for the compiler. */
    private static boolean isConcrete(Class<?> type) {
        return type.isEnum() || type.isArray() || JdkTypes.of(type) != null || JsonTree.nodeOf(type) == type;
    }

    /** How values of this class travel from and to this place. */
    Shape at(Place place, Class<?> type) throws NotPortableException {
        if (StandIn.covers(type)) {
            return StandIn.of(type);
        }
        if (type.isArray()) {
            return new ArrayShape(type, place(component(place.declared(), type)));
        }
        if (Enum.class.isAssignableFrom(type) && type != Enum.class) {
            // A constant with a body is of a class of its own.
            return type.isEnum() ? new EnumShape(type) : place.shape(type.getSuperclass());
        }
        JdkType known = JdkTypes.of(type);
        if (known != null) {
            return known.key() == type ? known.maker().make(this, place.declared()) : place.shape(known.key());
        }
        Class<?> node = JsonTree.nodeOf(type);
        if (node != null) {
            return node == type ? JsonTree.shape(node, this) : place.shape(node);
        }
        String reason = StaysBehind.reason(type);
        if (reason != null) {
            throw new NotPortableException(reason);
        }
        Class<?> plain = JdkContainers.plain(type);
        if (plain != null && (type.isAnonymousClass() || hidesItsState(type)) && place.accepts(plain)) {
            return place.shape(plain);
        }
        if (hidesItsState(type)) {
            throw new NotPortableException("is a " + type.getName()
                    + ", which keeps its state in transient fields for a serialization of its own");
        }
        DeclaredType declared = type == place.declared().raw() ? place.declared() : new DeclaredType(type, List.of());
        if (declared != place.declared()) {
            return place(declared).shape(type);
        }
        if (type.isRecord()) {
            return new RecordShape(declared, this);
        }
        return Throwable.class.isAssignableFrom(type)
                ? new ThrowableShape(declared, this)
                : new ObjectShape(declared, this);
    }

    private static DeclaredType component(DeclaredType declared, Class<?> array) {
        return declared.raw() == array ? declared.component() : DeclaredType.of(array.getComponentType());
    }

    /** Whether its fields are not all there is to it, so that only its own code could write it. */
    private static boolean hidesItsState(Class<?> type) {
        if (type.getName().startsWith("org.hibernate.collection.")) {
            return true;
        }
        boolean isContainer = JdkContainers.plain(type) != null;
        boolean replaces = false;
        boolean hides = false;
        for (Class<?> each = type; each != null && !JdkTypes.isOfJdk(each); each = each.getSuperclass()) {
            replaces |= declares(each, "writeReplace") || isContainer && declares(each, "writeObject");
            hides |= Arrays.stream(each.getDeclaredFields())
                    .map(Field::getModifiers)
                    .anyMatch(modifiers -> Modifier.isTransient(modifiers) && !Modifier.isStatic(modifiers));
        }
        return replaces && hides;
    }

    private static boolean declares(Class<?> type, String method) {
        return Arrays.stream(type.getDeclaredMethods())
                .anyMatch(declared -> declared.getName().equals(method));
    }
}

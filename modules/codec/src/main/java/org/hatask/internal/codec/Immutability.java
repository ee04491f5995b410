package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Which classes have values that nobody can change, nor anything that they hold. */
final class Immutability {

    private Immutability() {}

    /** Whether it is so for all values of exactly this class. */
    static boolean isDeep(DeclaredType type) {
        return isImmutable(type, new HashSet<>(), true);
    }

    /** The same, and none can hold another of its class: so there is an end to each when it is written in full. */
    static boolean isTree(DeclaredType type) {
        return isImmutable(type, new HashSet<>(), false);
    }

    private static boolean isImmutable(DeclaredType type, Set<Class<?>> within, boolean mayHoldItself) {
        Class<?> raw = type.raw();
        if (raw == Optional.class) {
            return isAlways(type.argumentOf(Optional.class, 0), within, mayHoldItself);
        }
        if (raw.isPrimitive() || raw.isEnum()) {
            return true;
        }
        if (JdkTypes.isOfJdk(raw)) {
            JdkType known = JdkTypes.of(raw);
            return known != null && known.isImmutable();
        }
        if (raw.getSuperclass() != Object.class && raw.getSuperclass() != Record.class) {
            return false;
        }
        if (!within.add(raw)) {
            return mayHoldItself;
        }
        boolean isImmutable = Arrays.stream(raw.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .allMatch(field -> isImmutable(type, field, within, mayHoldItself));
        within.remove(raw);
        return isImmutable;
    }

    private static boolean isImmutable(DeclaredType owner, Field field, Set<Class<?>> within, boolean mayHoldItself) {
        return Modifier.isFinal(field.getModifiers())
                && isAlways(owner.resolve(field.getGenericType()), within, mayHoldItself);
    }

    /** Whatever the value is that is declared so. */
    private static boolean isAlways(DeclaredType type, Set<Class<?>> within, boolean mayHoldItself) {
        Class<?> raw = type.raw();
        Class<?>[] permitted = raw.getPermittedSubclasses();
        boolean known = JdkTypes.isOfJdk(raw) || Modifier.isFinal(raw.getModifiers()) || raw.isEnum();
        if (known) {
            return isImmutable(type, within, mayHoldItself);
        }
        return permitted != null
                && (Modifier.isAbstract(raw.getModifiers()) || isImmutable(type, within, mayHoldItself))
                && Arrays.stream(permitted).allMatch(each -> isAlways(DeclaredType.of(each), within, mayHoldItself));
    }
}

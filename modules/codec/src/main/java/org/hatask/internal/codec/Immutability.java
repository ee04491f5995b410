package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Determines whether the instances of a class are deeply immutable. A task that runs on the calling node can share such
 * a value with its caller, without a copy.
 */
final class Immutability {

    private Immutability() {}

    /** Returns whether all instances of exactly this class are deeply immutable. */
    static boolean isDeeplyImmutable(DeclaredType type) {
        return isImmutable(type, new HashSet<>(), true);
    }

    /**
     * Returns whether the class is deeply immutable and not recursive. Such a value is finite when it is written
     * without references.
     */
    static boolean isImmutableTree(DeclaredType type) {
        return isImmutable(type, new HashSet<>(), false);
    }

    private static boolean isImmutable(DeclaredType type, Set<Class<?>> enclosing, boolean allowRecursion) {
        Class<?> raw = type.raw();
        if (raw == Optional.class) {
            return isAlwaysImmutable(type.argumentOf(Optional.class, 0), enclosing, allowRecursion);
        }
        if (raw.isPrimitive() || raw.isEnum()) {
            return true;
        }
        if (JdkTypes.isJdkClass(raw)) {
            JdkType known = JdkTypes.of(raw);
            return known != null && known.isImmutable();
        }
        // Inherited fields are not analyzed, so a class with a superclass counts as mutable.
        if (raw.getSuperclass() != Object.class && raw.getSuperclass() != Record.class) {
            return false;
        }
        if (!enclosing.add(raw)) {
            return allowRecursion;
        }
        boolean isImmutable = Arrays.stream(raw.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .allMatch(field -> isImmutable(type, field, enclosing, allowRecursion));
        enclosing.remove(raw);
        return isImmutable;
    }

    private static boolean isImmutable(
            DeclaredType owner, Field field, Set<Class<?>> enclosing, boolean allowRecursion) {
        return Modifier.isFinal(field.getModifiers())
                && isAlwaysImmutable(owner.resolve(field.getGenericType()), enclosing, allowRecursion);
    }

    /** Returns whether every value of the declared type is immutable, including the instances of subclasses. */
    private static boolean isAlwaysImmutable(DeclaredType type, Set<Class<?>> enclosing, boolean allowRecursion) {
        Class<?> raw = type.raw();
        Class<?>[] permitted = raw.getPermittedSubclasses();
        boolean needsNoSubclassCheck = JdkTypes.isJdkClass(raw) || Modifier.isFinal(raw.getModifiers()) || raw.isEnum();
        if (needsNoSubclassCheck) {
            return isImmutable(type, enclosing, allowRecursion);
        }
        return permitted != null
                && (Modifier.isAbstract(raw.getModifiers()) || isImmutable(type, enclosing, allowRecursion))
                && Arrays.stream(permitted)
                        .allMatch(each -> isAlwaysImmutable(DeclaredType.of(each), enclosing, allowRecursion));
    }
}

package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the only instance of a <em>marker</em>, such as {@code JSONObject.NULL}: a class without fields that other
 * classes cannot instantiate, and of which the class or its enclosing class has one constant. A marker has nothing but
 * its identity, so a copy would lose its meaning. Thread-safe.
 */
final class MarkerConstant {

    private static final ClassValue<Optional<Object>> BY_CLASS = new ClassValue<>() {
        @Override
        protected Optional<Object> computeValue(Class<?> type) {
            try {
                return mayBeMarker(type) ? findOnlyConstant(type) : Optional.empty();
            } catch (LinkageError e) {
                // The enclosing class may need a library that this node lacks.
                return Optional.empty();
            }
        }
    };

    private MarkerConstant() {}

    /** Returns the constant if the class is a marker. May initialize the class, which must therefore be allowed. */
    static Optional<Object> of(Class<?> type) {
        return BY_CLASS.get(type);
    }

    private static boolean mayBeMarker(Class<?> type) {
        return type.getSuperclass() == Object.class
                && Arrays.stream(type.getDeclaredFields()).allMatch(field -> Modifier.isStatic(field.getModifiers()))
                && (type.isAnonymousClass()
                        || Arrays.stream(type.getDeclaredConstructors())
                                .allMatch(each -> each.isSynthetic() || Modifier.isPrivate(each.getModifiers())));
    }

    private static Optional<Object> findOnlyConstant(Class<?> type) {
        List<Object> constants = Stream.<Class<?>>of(type, type.getEnclosingClass())
                .filter(Objects::nonNull)
                .flatMap(owner -> Arrays.stream(owner.getDeclaredFields()))
                .filter(field -> isConstant(field) && field.getType().isAssignableFrom(type))
                .filter(Field::trySetAccessible)
                .flatMap(field -> Stream.ofNullable(ReflectionUtils.getField(field, null)))
                .filter(value -> value.getClass() == type)
                .toList();
        return constants.stream().findFirst().filter(first -> constants.stream().allMatch(each -> each == first));
    }

    private static boolean isConstant(Field field) {
        return Modifier.isStatic(field.getModifiers()) && Modifier.isFinal(field.getModifiers());
    }
}

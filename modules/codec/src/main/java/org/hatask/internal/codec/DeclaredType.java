package org.hatask.internal.codec;

import java.lang.reflect.Array;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A type as it is declared, with what its parameters stand for where that is known. Both sides of the wire come to the same one, so
 * that what it says need not be written.
 *
 * @param raw the class
 * @param arguments one for each type parameter, or none when they are not known
 */
record DeclaredType(Class<?> raw, List<DeclaredType> arguments) {

    static final DeclaredType ANY = new DeclaredType(Object.class, List.of());

    /** Types that hold themselves in ever larger arguments end here. */
    private static final int MAX_DEPTH = 8;

    DeclaredType {
        arguments = List.copyOf(arguments);
    }

    static DeclaredType of(Type type) {
        return ANY.resolve(type);
    }

    /** The type as it is meant within this one, whose parameters it may name. */
    DeclaredType resolve(Type type) {
        if (type instanceof Class<?> plain) {
            return plain.isArray()
                    ? new DeclaredType(plain, List.of(resolve(plain.getComponentType())))
                    : new DeclaredType(plain, List.of());
        }
        if (type instanceof ParameterizedType generic) {
            List<DeclaredType> resolved = Arrays.stream(generic.getActualTypeArguments())
                    .map(this::resolve)
                    .toList();
            boolean tooDeep = resolved.stream().anyMatch(argument -> argument.depth() >= MAX_DEPTH);
            return new DeclaredType((Class<?>) generic.getRawType(), tooDeep ? List.of() : resolved);
        }
        if (type instanceof GenericArrayType array) {
            DeclaredType component = resolve(array.getGenericComponentType());
            return new DeclaredType(Array.newInstance(component.raw, 0).getClass(), List.of(component));
        }
        if (type instanceof WildcardType wildcard) {
            return resolve(wildcard.getUpperBounds()[0]);
        }
        if (!(type instanceof TypeVariable<?> variable)) {
            return ANY;
        }
        int index = Arrays.asList(raw.getTypeParameters()).indexOf(variable);
        return index >= 0 && index < arguments.size() ? arguments.get(index) : erased(variable.getBounds()[0]);
    }

    private int depth() {
        return 1 + arguments.stream().mapToInt(DeclaredType::depth).max().orElse(0);
    }

    /** Bounds may name the variable itself. */
    private static DeclaredType erased(Type bound) {
        if (bound instanceof Class<?> plain) {
            return new DeclaredType(plain, List.of());
        }
        if (bound instanceof ParameterizedType generic) {
            return new DeclaredType((Class<?>) generic.getRawType(), List.of());
        }
        return bound instanceof TypeVariable<?> other ? erased(other.getBounds()[0]) : ANY;
    }

    /** The superclass as this type extends it; null for Object. */
    @Nullable
    DeclaredType parent() {
        Type parent = raw.getGenericSuperclass();
        return parent == null ? null : resolve(parent);
    }

    /** What an array is declared to hold. */
    DeclaredType component() {
        return arguments.get(0);
    }

    /** What the type is declared to hold, seen as this generic supertype of it: the elements of a collection, for example. */
    DeclaredType argumentOf(Class<?> generic, int index) {
        DeclaredType seen = as(generic);
        return seen == null || seen.arguments.size() <= index ? ANY : seen.arguments.get(index);
    }

    private @Nullable DeclaredType as(Class<?> supertype) {
        if (raw == supertype) {
            return this;
        }
        if (!supertype.isAssignableFrom(raw)) {
            return null;
        }
        List<Type> supertypes = new ArrayList<>(Arrays.asList(raw.getGenericInterfaces()));
        supertypes.add(raw.getGenericSuperclass());
        return supertypes.stream()
                .filter(Objects::nonNull)
                .flatMap(type -> Stream.ofNullable(resolve(type).as(supertype)))
                .findFirst()
                .orElse(null);
    }

    @Override
    public String toString() {
        return raw.getTypeName();
    }
}

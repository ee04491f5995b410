package org.hatask.internal.codec.initial;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Objects;
import org.hatask.internal.codec.jdk.JdkType;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.jspecify.annotations.Nullable;

/**
 * A value on the stack, in a variable or in a field of the code that {@link MethodAnalysis} follows. The value is a constant, or else
 * unknown. Only the analysis changes an operand.
 */
final class Operand {

    static final Operand UNKNOWN = new Operand();

    /** The object whose constructor is analyzed. */
    static final Operand THIS = new Operand();

    /** The null, zero or false of a field that no code has assigned. */
    static final Operand UNASSIGNED = of(null);

    private interface Recipe {
        @Nullable
        Object create() throws ReflectiveOperationException;
    }

    /** Creates the constant anew, because objects must not share a list. Null if the value is unknown. */
    private @Nullable Recipe recipe;

    private @Nullable Object sample;

    static Operand of(@Nullable Object constant) {
        Operand operand = new Operand();
        operand.recipe = () -> constant;
        operand.sample = constant;
        return operand;
    }

    static Operand newArray(Class<?> elementType, int length) {
        Operand operand = of(Array.newInstance(elementType, length));
        operand.recipe = () -> Array.newInstance(elementType, length);
        return operand;
    }

    /** Sets an element of this array. The array and the element are constants. */
    void setElement(int index, Operand element) {
        Recipe before = Objects.requireNonNull(recipe);
        Recipe value = Objects.requireNonNull(element.recipe);
        recipe = () -> {
            Object array = Objects.requireNonNull(before.create());
            Array.set(array, index, convert(value.create(), array.getClass().getComponentType()));
            return array;
        };
    }

    /** Makes this operand the result of pure code. The arguments are constants, and start with the receiver if there is one. */
    void define(Executable code, List<Operand> arguments) throws ReflectiveOperationException {
        code.trySetAccessible();
        List<Recipe> recipes = arguments.stream()
                .map(argument -> Objects.requireNonNull(argument.recipe))
                .toList();
        Class<?>[] types = code.getParameterTypes();
        int first = code instanceof Method && !Modifier.isStatic(code.getModifiers()) ? 1 : 0;
        Recipe call = () -> {
            @Nullable Object[] values = new @Nullable Object[types.length];
            for (int i = 0; i < types.length; i++) {
                values[i] = convert(recipes.get(first + i).create(), types[i]);
            }
            return code instanceof Method method
                    ? method.invoke(first == 0 ? null : recipes.get(0).create(), values)
                    : ((Constructor<?>) code).newInstance(values);
        };
        sample = call.create();
        recipe = call;
    }

    boolean isConstant() {
        return recipe != null;
    }

    boolean isNull() {
        return isConstant() && sample == null;
    }

    /** Returns an instance of the constant for inspection, or null if the value is unknown. */
    @Nullable
    Object sample() {
        return isConstant() ? sample : null;
    }

    /** Creates the constant for a field of this type. */
    @Nullable
    Object create(Class<?> type) throws ReflectiveOperationException {
        return convert(Objects.requireNonNull(recipe).create(), type);
    }

    /** The bytecode has only {@code int} for the smaller primitive types. */
    private static @Nullable Object convert(@Nullable Object value, Class<?> type) {
        if (!(value instanceof Integer number)) {
            return value;
        }
        return switch (type.getName()) {
            case "boolean" -> number != 0;
            case "char" -> (char) number.intValue();
            case "byte" -> number.byteValue();
            case "short" -> number.shortValue();
            default -> number;
        };
    }

    boolean isImmutable() {
        if (sample == null || sample instanceof Enum || sample instanceof Class) {
            return true;
        }
        JdkType type = JdkTypes.of(sample.getClass());
        return type != null && type.isImmutable();
    }

    /** Records that code which the analysis does not follow can change the value. */
    void escape() {
        if (!isImmutable()) {
            recipe = null;
        }
    }

    /** Returns the value after two paths have joined. */
    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    Operand merge(Operand other) {
        boolean isEqual = isConstant() && other.isConstant() && isImmutable() && Objects.equals(sample, other.sample);
        return this == other || isEqual ? this : UNKNOWN;
    }
}

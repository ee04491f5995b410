package org.hatask.internal.durable.submit;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import org.hatask.internal.definition.BalanceSettings;
import org.hatask.internal.definition.KotlinFunctions;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.NumberUtils;

/**
 * Converts and checks arguments that are passed as objects, as the compiler would in an ordinary call of the method.
 *
 * <p>{@code HaTasks.prepare} and {@code HaSchedules.put} take arguments as {@code Object...}, so an {@code int} for a {@code long}
 * parameter arrives as an {@code Integer}.
 */
public final class ArgumentWidening {

    /** The numeric types in widening order. Each type can be converted to every later type. */
    private static final List<Class<?>> NUMBERS =
            List.of(Byte.class, Short.class, Integer.class, Long.class, Float.class, Double.class);

    private ArgumentWidening() {}

    /** Returns a copy of the arguments in which numbers are widened to the parameter types (JLS 5.1.2), and Kotlin's value
     * classes are unboxed. Other arguments are unchanged. */
    public static @Nullable Object[] widen(TaskDefinition task, @Nullable Object[] arguments) {
        @Nullable Object[] widened = arguments.clone();
        for (int i = 0; i < widened.length; i++) {
            widened[i] = widen(task, i, widened[i]);
        }
        return widened;
    }

    /**
     * Returns the key of a call that has this argument for the {@link org.hatask.TaskKey} parameter.
     *
     * @throws IllegalArgumentException if the task has no such parameter, or the argument does not match it
     */
    public static String keyOf(TaskDefinition task, Object argument) {
        if (!task.flow().isKeyed()) {
            throw new IllegalArgumentException("Task '" + task + "' has no key. Annotate a parameter with @TaskKey.");
        }
        int index = task.flow().keyParameter();
        Object widened = widen(task, index, argument);
        Class<?> expected = boxed(task.signature().parameterTypes().get(index));
        if (!expected.isInstance(widened)) {
            throw new IllegalArgumentException("The key of task '" + task + "' must be of type "
                    + expected.getTypeName() + ", not " + argument.getClass().getTypeName() + ".");
        }
        return BalanceSettings.key(widened);
    }

    private static @Nullable Object widen(TaskDefinition task, int index, @Nullable Object argument) {
        Object unboxed =
                KotlinFunctions.unbox(argument, task.signature().method().getParameterTypes()[index]);
        return unboxed == null
                ? null
                : widen(boxed(task.signature().parameterTypes().get(index)), unboxed);
    }

    private static Object widen(Class<?> expected, Object argument) {
        // Java widens a char to int and to all larger types, but not to short.
        Object number = argument instanceof Character character && expected != Short.class
                ? (Object) (int) character
                : argument;
        int givenIndex = NUMBERS.indexOf(number.getClass());
        if (givenIndex < 0 || NUMBERS.indexOf(expected) < givenIndex || expected == argument.getClass()) {
            return argument;
        }
        return NumberUtils.convertNumberToTargetClass((Number) number, expected.asSubclass(Number.class));
    }

    /** Describes the first argument that does not match its parameter type. The text never contains the value, which may be secret. */
    public static Optional<String> describeMismatch(TaskDefinition task, @Nullable Object[] arguments) {
        for (int i = 0; i < arguments.length; i++) {
            Type expected = task.signature().parameterTypes().get(i);
            Object argument = arguments[i];
            boolean fits = argument == null
                    ? !(expected instanceof Class<?> type && type.isPrimitive())
                    : boxed(expected).isInstance(argument);
            if (!fits) {
                return Optional.of("Argument " + (i + 1) + " of task '" + task + "' must be of type "
                        + expected.getTypeName() + ", not "
                        + (argument == null ? "null" : argument.getClass().getTypeName()) + ".");
            }
        }
        return Optional.empty();
    }

    private static Class<?> boxed(Type type) {
        return ClassUtils.resolvePrimitiveIfNecessary(
                ResolvableType.forType(type).resolve(Object.class));
    }
}

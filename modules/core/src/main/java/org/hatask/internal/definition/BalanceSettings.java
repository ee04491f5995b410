package org.hatask.internal.definition;

import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.temporal.TemporalAccessor;
import java.util.Arrays;
import java.util.Set;
import java.util.UUID;
import org.hatask.Balance;
import org.hatask.TaskKey;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.util.ClassUtils;

/**
 * The settings that determine how a node is chosen for a task. The <em>key</em> of a call is the text of one of its
 * arguments. The key selects the node for a consistent hash, or the partition for a task with a group.
 *
 * @param strategy the load balancing strategy; never {@link Balance#DEFAULT}, which is already resolved
 * @param keyParameter the index of the parameter with {@link TaskKey}, or {@link #NO_KEY}
 */
public record BalanceSettings(Balance strategy, int keyParameter) {

    /** The value of {@code keyParameter} for a task without a key. */
    public static final int NO_KEY = -1;

    /** Types whose string form is fixed by their specification, so that all nodes compute the same key. */
    private static final Set<Class<?>> KEY_TYPES = Set.of(
            Boolean.class,
            Character.class,
            Byte.class,
            Short.class,
            Integer.class,
            Long.class,
            Float.class,
            Double.class,
            BigInteger.class,
            BigDecimal.class,
            UUID.class,
            URI.class);

    /** Returns the key of a call with these arguments, or null if the task has no key. */
    public @Nullable String key(@Nullable Object[] arguments) {
        return keyParameter == NO_KEY ? null : key(arguments[keyParameter]);
    }

    /** Converts a key argument to a string that is the same on all nodes. */
    public static String key(@Nullable Object argument) {
        if (argument == null) {
            return "";
        }
        if (argument instanceof Enum<?> constant) {
            return constant.name();
        }
        // The decimal form of floating-point numbers differs between Java versions. The hexadecimal form does not.
        if (argument instanceof Double number) {
            return Double.toHexString(number);
        }
        return argument instanceof Float number ? Float.toHexString(number) : argument.toString();
    }

    /**
     * Returns the index of the key parameter, or {@link #NO_KEY}.
     *
     * @param where names the method and its bean in error messages
     */
    static int keyParameter(String where, Method method) {
        int found = NO_KEY;
        for (var parameter : new AnnotatedMethod(method).getMethodParameters()) {
            Class<?> type = parameter.getParameterType();
            if (type.isRecord() && Arrays.stream(type.getDeclaredConstructors()).anyMatch(BalanceSettings::hasKey)) {
                throw new InvalidTaskException(
                        where + " takes the record " + type.getName() + ", in which @TaskKey has no effect.",
                        "Pass the key as a separate parameter of the task, and move @TaskKey to that parameter.");
            }
            if (!parameter.hasParameterAnnotation(TaskKey.class)) {
                continue;
            }
            if (found != NO_KEY) {
                throw new InvalidTaskException(
                        where + " has two parameters with @TaskKey.",
                        "Annotate only one parameter. For a composite key, join the parts and pass them as one parameter.");
            }
            found = parameter.getParameterIndex();
            if (!isKeyType(type)) {
                throw new InvalidTaskException(
                        where + " has @TaskKey on a parameter of type "
                                + type.getName()
                                + ", whose string form may differ between nodes.",
                        "Annotate a parameter that is a string, number, enum, UUID, URI, date or time."
                                + " For example, pass the object's id as a separate parameter.");
            }
        }
        return found;
    }

    static boolean hasKey(Executable executable) {
        return Arrays.stream(executable.getParameterAnnotations())
                .flatMap(Arrays::stream)
                .anyMatch(TaskKey.class::isInstance);
    }

    private static boolean isKeyType(Class<?> declared) {
        Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(declared);
        return KEY_TYPES.contains(type)
                || type.isEnum()
                || CharSequence.class.isAssignableFrom(type)
                || (TemporalAccessor.class.isAssignableFrom(type)
                        && type.getPackageName().equals("java.time"));
    }
}

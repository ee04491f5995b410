package org.hatask.internal.definition;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Recovers the declaration of a Kotlin function from its compiled method, and rejects functions that cannot be tasks.
 * Needs no Kotlin library, and treats the methods of Java classes as they are declared.
 */
public final class KotlinFunctions {

    /**
     * Matches the suffixes that the compiler adds to a name: a hash if the signature has a value class, and the name of
     * the module if the function is {@code internal}.
     */
    private static final Pattern NAME_SUFFIXES = Pattern.compile("(-[\\w-]{7})?(\\$.*)?$");

    private KotlinFunctions() {}

    /** Returns whether the method is a {@code suspend} function, whose last parameter is its continuation. */
    public static boolean isSuspending(Method method) {
        return KotlinDetector.isSuspendingFunction(method);
    }

    /** Returns the name in the source code. */
    static String name(Method method) {
        return KotlinDetector.isKotlinType(method.getDeclaringClass())
                ? NAME_SUFFIXES.matcher(method.getName()).replaceFirst("")
                : method.getName();
    }

    /** Returns the parameter types without the continuation. */
    static Type[] parameterTypes(Method method) {
        Type[] types = method.getGenericParameterTypes();
        return isSuspending(method) ? Arrays.copyOf(types, types.length - 1) : types;
    }

    /** Returns the result type in the source code; {@code void} for a suspending function that returns {@code Unit}. */
    public static Type returnType(Method method) {
        if (!isSuspending(method)) {
            return method.getGenericReturnType();
        }
        Type type = method.getGenericParameterTypes()[method.getParameterCount() - 1]
                        instanceof ParameterizedType continuation
                ? continuation.getActualTypeArguments()[0]
                : Object.class;
        if (type instanceof WildcardType wildcard) {
            type = wildcard.getLowerBounds().length > 0 ? wildcard.getLowerBounds()[0] : Object.class;
        }
        return isUnit(type) ? void.class : type;
    }

    /**
     * Returns whether {@code @JvmOverloads} has generated the method. Such a method has a copy of the annotations, but
     * only calls the declared function, which is the task.
     */
    static boolean isGeneratedOverload(Method method) {
        Class<?> owner = method.getDeclaringClass();
        // The method that fills in default arguments also takes the receiver, a bit mask and a marker.
        return Modifier.isFinal(method.getModifiers())
                && KotlinDetector.isKotlinType(owner)
                && Arrays.stream(owner.getDeclaredMethods())
                        .anyMatch(other -> other.getName().equals(method.getName() + "$default")
                                && other.getParameterCount() > method.getParameterCount() + 3);
    }

    /** Returns whether the method is the getter or setter of a stored property, such as an injected bean. */
    static boolean isPropertyAccessor(Method method) {
        if (!KotlinDetector.isKotlinType(method.getDeclaringClass())) {
            return false;
        }
        String name = name(method);
        return Arrays.stream(method.getDeclaringClass().getDeclaredFields())
                .map(field -> field.getName().replace("$delegate", ""))
                .anyMatch(property -> {
                    // The accessors of isOpen are isOpen and setOpen.
                    boolean isFlag = property.matches("is\\P{Ll}.*");
                    String suffix = isFlag ? property.substring(2) : StringUtils.capitalize(property);
                    return method.getParameterCount() == 0
                            ? name.equals((isFlag ? "is" : "get") + suffix)
                            : method.getParameterCount() == 1 && name.equals("set" + suffix);
                });
    }

    /** Returns the content of a value class if the parameter is compiled to that content, and otherwise the argument. */
    public static @Nullable Object unbox(@Nullable Object argument, Class<?> parameter) {
        Method unbox = argument == null || parameter == argument.getClass()
                ? null
                : ClassUtils.getMethodIfAvailable(argument.getClass(), "unbox-impl");
        if (unbox == null || unbox.getReturnType() != parameter || parameter == Object.class) {
            return argument;
        }
        ReflectionUtils.makeAccessible(unbox);
        return ReflectionUtils.invokeMethod(unbox, argument);
    }

    /**
     * Checks the rules that apply only to Kotlin.
     *
     * @param where names the method and its bean in messages
     * @throws InvalidTaskException if the function cannot be a task
     */
    static void check(String where, Class<?> beanClass, Method method) {
        if (!KotlinDetector.isKotlinType(method.getDeclaringClass())) {
            return;
        }
        // An interface proxy is no alternative for a final class, because it wraps exceptions such as IOException.
        boolean isFinal = Modifier.isFinal(method.getModifiers())
                || (KotlinDetector.isKotlinType(beanClass) && Modifier.isFinal(beanClass.getModifiers()));
        if (isFinal && !Modifier.isPrivate(method.getModifiers())) {
            throw new InvalidTaskException(
                    where + " is annotated with @HaTask, but the function or its class is final, which is Kotlin's"
                            + " default. Calls cannot be intercepted.",
                    "Apply the compiler plugin kotlin-spring (all-open) and annotate the class with @Component or"
                            + " @Service, or declare the class and all its functions 'open'.");
        }
        if (hasBypassingBridge(method)) {
            throw new InvalidTaskException(
                    where + " implements a generic function with a value class. Spring cannot relate the two compiled"
                            + " methods, so calls through the supertype would not be dispatched.",
                    "Use a data class or the underlying type as the type argument, or move @HaTask to a function of"
                            + " another bean that overrides nothing.");
        }
        if (isSuspending(method)) {
            requireLibrary(where, "kotlinx.coroutines.reactor.MonoKt", "kotlinx:kotlinx-coroutines-reactor");
            requireLibrary(where, "kotlin.reflect.full.KClasses", "kotlin:kotlin-reflect");
        }
    }

    /** Spring finds the target of a bridge method by its name, which fails if only the target's name has a hash. */
    private static boolean hasBypassingBridge(Method method) {
        return Arrays.stream(method.getDeclaringClass().getDeclaredMethods())
                .filter(other ->
                        !other.getName().equals(method.getName()) && name(other).equals(name(method)))
                .filter(other -> other.getParameterCount() == method.getParameterCount())
                .anyMatch(other -> isUnresolvedBridge(other) || (isUnresolvedBridge(method) && isSuspending(method)));
    }

    private static boolean isUnresolvedBridge(Method method) {
        return method.isBridge()
                && BridgeMethodResolver.findBridgedMethod(method).equals(method);
    }

    private static void requireLibrary(String where, String className, String artifact) {
        if (!ClassUtils.isPresent(className, KotlinFunctions.class.getClassLoader())) {
            throw new InvalidTaskException(
                    where + " is a suspend function, but a library that Spring needs to intercept such functions is"
                            + " missing.",
                    "Add the dependency org.jetbrains." + artifact + ". Spring Boot manages its version.");
        }
    }

    /** Returns whether the type is Kotlin's {@code Unit}. */
    public static boolean isUnit(Type type) {
        return type.getTypeName().equals("kotlin.Unit");
    }
}

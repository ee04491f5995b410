package org.hatask.internal.codec.format;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and sets the state that the JDK stores in an exception, bypassing overriding methods. For example, an
 * overriding {@code getMessage} may add a prefix, which the deserialized exception would add a second time. In
 * addition, the input may name an exception class of any library, whose code must not run on untrusted data.
 */
public final class ThrowableAccess {

    private static final ClassValue<Map<String, MethodHandle>> METHODS = new ClassValue<>() {
        @Override
        protected Map<String, MethodHandle> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private ThrowableAccess() {}

    public static @Nullable String message(Throwable error) throws ValueCodecException {
        return (String) call(error, "getMessage", MethodType.methodType(String.class), error);
    }

    public static @Nullable Throwable cause(Throwable error) throws ValueCodecException {
        return (Throwable) call(error, "getCause", MethodType.methodType(Throwable.class), error);
    }

    public static void setCause(Throwable error, Object cause) throws ValueCodecException {
        if (cause(error) != cause) {
            call(error, "initCause", MethodType.methodType(Throwable.class, Throwable.class), error, cause);
        }
    }

    public static void setNext(Throwable error, Object next) throws ValueCodecException {
        call(error, "setNextException", MethodType.methodType(void.class, SQLException.class), error, next);
    }

    @SuppressWarnings("NullAway") // Throwable never returns null.
    public static StackTraceElement[] trace(Throwable error) throws ValueCodecException {
        return (StackTraceElement[])
                call(error, "getStackTrace", MethodType.methodType(StackTraceElement[].class), error);
    }

    public static void setTrace(Throwable error, StackTraceElement[] trace) throws ValueCodecException {
        call(error, "setStackTrace", MethodType.methodType(void.class, StackTraceElement[].class), error, trace);
    }

    private static @Nullable Object call(Throwable error, String name, MethodType type, Object... arguments)
            throws ValueCodecException {
        try {
            Map<String, MethodHandle> known = METHODS.get(error.getClass());
            MethodHandle method = known.get(name);
            if (method == null) {
                method = find(error.getClass(), name, type);
                known.put(name, method);
            }
            return method.invokeWithArguments(arguments);
        } catch (Throwable e) {
            throw AccessFailures.translate(e);
        }
    }

    /** Finds the JDK's implementation, as the topmost overriding class would call it with <code>super</code>. */
    private static MethodHandle find(Class<?> error, String name, MethodType type) throws ReflectiveOperationException {
        Class<?> topmost = null;
        for (Class<?> each = error; !JdkClasses.isJdkClass(each); each = each.getSuperclass()) {
            topmost = mayDeclare(each, name) ? each : topmost;
        }
        if (topmost == null) {
            Class<?> owner = SQLException.class.isAssignableFrom(error) ? SQLException.class : Throwable.class;
            return MethodHandles.lookup().findVirtual(owner, name, type);
        }
        return MethodHandles.privateLookupIn(topmost, MethodHandles.lookup())
                .findSpecial(topmost.getSuperclass(), name, type, topmost);
    }

    /**
     * Returns false if the class certainly declares no method of this name. Reflection cannot list the methods if one of
     * their signatures has a class of a missing library.
     */
    public static boolean mayDeclare(Class<?> type, String method) {
        try {
            return Arrays.stream(type.getDeclaredMethods()).map(Method::getName).anyMatch(method::equals);
        } catch (NoClassDefFoundError e) {
            return true;
        }
    }
}

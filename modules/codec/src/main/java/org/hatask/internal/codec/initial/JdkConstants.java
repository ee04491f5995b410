package org.hatask.internal.codec.initial;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.hatask.internal.codec.format.JdkClasses;

/** Lists the pure parts of the JDK, whose bytecode is not analyzed. */
final class JdkConstants {

    private static final Pattern VALUE_CLASSES = Pattern.compile(
            "java\\.(?:math\\..*|time\\.\\w+|net\\.URI"
                    + "|lang\\.(?:Object|Record|Enum|Math|Number|Boolean|Character|Byte|Short|Integer|Long|Float|Double|String)"
                    + "|nio\\.charset\\.(?:Charset|StandardCharsets)"
                    + "|util\\.(?:Optional\\w*|UUID|Currency|Locale|Arrays|Collections|Objects|concurrent\\.(?:TimeUnit|atomic\\.\\w+)))");

    /** Leaves out methods such as {@code now}, {@code randomUUID}, {@code getDefault} and {@code getInteger}. */
    private static final Pattern METHODS = Pattern.compile("(?:of|parse|from|empty|unmodifiable|synchronized)\\w*"
            + "|valueOf|copyOf|noneOf|allOf|create|getInstance|forName|forLanguageTag|newKeySet|newSetFromMap"
            + "|asList|singleton\\w*|requireNonNull|setScale|to(?:Nanos|Millis|Seconds|Minutes|Hours)|\\w+Value"
            + "|(?:plus|minus|with|at|is)\\w*|\\w+Exact|add|subtract|multiply|divide|negate|abs|min|max|signum|scale"
            + "|compareTo|equals|name|length|trim|strip|contains|startsWith|endsWith|matches");

    private JdkConstants() {}

    /** Returns whether the static final fields of this class of the JDK are constants. */
    static boolean hasConstants(Class<?> type) {
        return isContainer(type) || VALUE_CLASSES.matcher(type.getName()).matches();
    }

    static boolean isPure(Executable code) {
        return hasConstants(code.getDeclaringClass())
                && (code instanceof Constructor
                        || METHODS.matcher(code.getName()).matches());
    }

    /** Returns whether the value is an array, or a collection or an atomic value of the JDK, whose content can change. */
    static boolean isModifiable(Object value) {
        Class<?> type = value.getClass();
        if (type.isArray()) {
            return Array.getLength(value) > 0;
        }
        // The classes of the unmodifiable collections are not public.
        return JdkClasses.isJdkClass(type)
                && Modifier.isPublic(type.getModifiers())
                && (isContainer(type) || type.getPackageName().equals(AtomicLong.class.getPackageName()));
    }

    private static boolean isContainer(Class<?> type) {
        return Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    }
}

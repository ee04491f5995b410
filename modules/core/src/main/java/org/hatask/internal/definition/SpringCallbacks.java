package org.hatask.internal.definition;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.regex.Pattern;

/** Recognizes the methods that Spring or another framework may call by itself, such as a schedule, a listener or a web handler. */
final class SpringCallbacks {

    /** The annotations that only describe a method, or change its calls. The list of those that cause calls has no end. */
    private static final Pattern CAUSES_NO_CALL =
            Pattern.compile("(java\\.lang|jakarta\\.transaction|io\\.github\\.resilience4j"
                    + "|io\\.micrometer|org\\.springframework\\.(lang|cache|security|resilience|transaction\\.annotation))\\..*"
                    + "|.*\\.(Async|Retryable)");

    private SpringCallbacks() {}

    static boolean mayCall(Method method) {
        return Arrays.stream(method.getAnnotations())
                .anyMatch(each ->
                        !CAUSES_NO_CALL.matcher(each.annotationType().getName()).matches());
    }
}

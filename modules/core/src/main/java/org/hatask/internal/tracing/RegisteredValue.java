package org.hatask.internal.tracing;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives access to one value of the current thread that tasks get from their callers, such as a tenant. */
sealed interface RegisteredValue permits ScopedBean, ThreadLocalValue {

    /** The package of the registry is not listed, because the registry creates the accessor for a thread-local of the application. */
    List<String> FRAMEWORK_PACKAGES = List.of(
            "org.springframework.",
            "io.micrometer.context.integration.",
            "io.micrometer.observation.",
            "io.opentelemetry.",
            "io.grpc.",
            "com.linecorp.armeria.",
            "com.netflix.graphql.",
            "org.apache.logging.");

    /** Returns whether the key is the MDC's or in a framework's package. A node that lacks the accessor has only the key. */
    static boolean isFrameworkKey(String key) {
        // A key can be a Class, whose text starts with "class " or "interface ".
        String name = key.substring(key.indexOf(' ') + 1);
        return key.equals(ThreadLocalValue.MDC_KEY)
                || FRAMEWORK_PACKAGES.stream().anyMatch(name::startsWith);
    }

    /** Returns the name under which the value is sent and stored. */
    String key();

    /** Returns null if the current thread has no value to pass on. An exception of the application's code reaches the caller. */
    @Nullable
    Object read();

    /** Returns false for the values that belong to TaskObservations, to UserContext, or to a library's own state. */
    default boolean isCopied() {
        return true;
    }

    /** Returns whether the value is a framework's own state, such as the web request, without which a task also runs. */
    default boolean belongsToFramework() {
        return false;
    }
}

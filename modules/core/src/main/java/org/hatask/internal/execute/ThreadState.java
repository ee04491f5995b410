package org.hatask.internal.execute;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.hatask.internal.config.OptionalMethods;
import org.hatask.internal.context.CallerContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.format.datetime.standard.DateTimeContextHolder;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps the state of one task or callback from reaching the next one on a reused thread. Clears the thread-locals of
 * well-known holder classes, such as the MDC and Spring's transaction and request holders. Holders of
 * optional libraries are looked up by name. Thread-safe.
 */
final class ThreadState {

    private static final Logger log = LoggerFactory.getLogger(ThreadState.class);

    private static final String TRANSACTIONS =
            "org.springframework.transaction.support.TransactionSynchronizationManager";
    private static final String REQUEST = "org.springframework.web.context.request.RequestContextHolder";

    private final @Nullable ClassLoader loader;
    private final List<Runnable> cleaners = new ArrayList<>();
    private volatile boolean failureLogged;

    /**
     * @param loader the class loader of the application
     * @param callerContext clears the user, and the holders that the application has registered
     */
    ThreadState(@Nullable ClassLoader loader, CallerContext callerContext) {
        this.loader = loader;
        cleaners.add(callerContext::clear);
        cleaners.add(MDC::clear);
        cleaners.add(LocaleContextHolder::resetLocaleContext);
        cleaners.add(DateTimeContextHolder::resetDateTimeContext);
        Stream.of(
                        OptionalMethods.find(loader, REQUEST, "resetRequestAttributes"),
                        OptionalMethods.find(loader, TRANSACTIONS, "clear"))
                .filter(Objects::nonNull)
                .forEach(method -> cleaners.add(() -> ReflectionUtils.invokeMethod(method, null)));
        Method getResourceMap = OptionalMethods.find(loader, TRANSACTIONS, "getResourceMap");
        Method unbind = OptionalMethods.find(loader, TRANSACTIONS, "unbindResourceIfPossible", Object.class);
        if (getResourceMap != null && unbind != null) {
            cleaners.add(() -> unbindResources(getResourceMap, unbind));
        }
    }

    /** Removes the resources, such as connections, that transactions have bound to the current thread. */
    private static void unbindResources(Method getResourceMap, Method unbind) {
        if (ReflectionUtils.invokeMethod(getResourceMap, null) instanceof Map<?, ?> bound) {
            List.copyOf(bound.keySet()).forEach(key -> ReflectionUtils.invokeMethod(unbind, null, key));
        }
    }

    /** Prepares the current thread for an attempt. */
    void prepare(RunningAttempt attempt) {
        if (!attempt.isOnCallerThread()) {
            Thread.currentThread().setContextClassLoader(loader);
        }
    }

    /** Removes the state that an attempt has left on the current thread. */
    void clear(RunningAttempt attempt) {
        if (!attempt.isOnCallerThread()) {
            clear();
        }
    }

    /** Returns an executor that removes the state that each job has left on its thread. */
    Executor clearAfterEachJob(Executor threads) {
        return job -> threads.execute(() -> {
            try {
                job.run();
            } finally {
                clear();
            }
        });
    }

    private void clear() {
        for (Runnable cleaner : cleaners) {
            try {
                cleaner.run();
            } catch (RuntimeException | Error e) {
                if (!failureLogged) {
                    failureLogged = true;
                    log.warn(
                            "A thread-local could not be cleared after a task; the next task may see its value."
                                    + " The stack trace shows the class that holds the value and must be fixed. Further failures are not logged",
                            e);
                }
            }
        }
        Thread.currentThread().setContextClassLoader(loader);
        Thread.interrupted();
    }
}

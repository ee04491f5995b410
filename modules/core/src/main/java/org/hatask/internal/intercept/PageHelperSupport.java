package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.context.Bindings;
import org.hatask.internal.context.CallbackContext;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Moves the paging of PageHelper, a plugin for MyBatis, from a caller to its task. PageHelper keeps a {@code Page} in a
 * thread-local until the next query consumes and fills that page. A plain copy is not enough: the caller's page would
 * stay, and cut a later query short. PageHelper is optional, so its classes are looked up by name. Thread-safe.
 */
public final class PageHelperSupport implements CallerCheck {

    /** The class that holds the thread-local. */
    public static final String HOLDER = "com.github.pagehelper.page.PageMethod";

    private static final Logger log = LoggerFactory.getLogger(PageHelperSupport.class);

    /** A captured context with a page consists of this prefix, the page in Base64, a semicolon and the other values. */
    private static final String PREFIX = "page:";

    private final Class<?> pageClass;
    private final Method getPage;
    private final Method setPage;
    private final Method clearPage;
    private final StateFormat.Values format;
    private final Set<String> reportedTasks = ConcurrentHashMap.newKeySet();

    public PageHelperSupport(@Nullable ClassLoader loader) {
        Class<?> holder = ClassUtils.resolveClassName(HOLDER, loader);
        this.getPage = ClassUtils.getMethod(holder, "getLocalPage");
        this.pageClass = getPage.getReturnType();
        this.clearPage = ClassUtils.getMethod(holder, "clearPage");
        this.setPage = Objects.requireNonNull(ReflectionUtils.findMethod(holder, "setLocalPage", pageClass));
        ReflectionUtils.makeAccessible(setPage); // Protected in older versions.
        this.format = new StateFormat(CallerContext.MAX_LENGTH, List.of()).values(Map.of("page", pageClass), pageClass);
    }

    private @Nullable Object pendingPage() {
        return ReflectionUtils.invokeMethod(getPage, null);
    }

    private void clearPendingPage() {
        ReflectionUtils.invokeMethod(clearPage, null);
    }

    @Override
    public void beforeCall(TaskDefinition task) {
        if (task.isDurable() && pendingPage() != null) {
            clearPendingPage();
            throw new HaTaskRejectedException(
                    "Task " + task + " was not submitted: the caller has started a page with PageHelper, which does not"
                            + " apply to a durable task. The page is discarded. Pass the page number as an argument, and"
                            + " call PageHelper.startPage in the task.",
                    task.name(),
                    null);
        }
    }

    /** Consumes the caller's page, and fills that page as the query would have done on this thread. */
    @Override
    @SuppressWarnings("unchecked")
    public void afterCall(TaskDefinition task, boolean returned, @Nullable Object result) {
        Object page = pendingPage();
        if (page == null) {
            return;
        }
        clearPendingPage();
        if (result != null && pageClass.isInstance(result)) {
            List<Object> rows = new ArrayList<>((List<Object>) result);
            ((List<Object>) page).addAll(rows);
            Object total = ReflectionUtils.invokeMethod(ClassUtils.getMethod(pageClass, "getTotal"), result);
            ReflectionUtils.invokeMethod(ClassUtils.getMethod(pageClass, "setTotal", long.class), page, total);
        } else if (returned && reportedTasks.add(task.name())) {
            log.warn(
                    "Task {} is called after PageHelper.startPage, but does not return the Page itself. The paging"
                            + " applies to the first query of the task and to no later query of the caller, and the Page that"
                            + " startPage returned stays empty. Call startPage in the task, or directly before the query",
                    task);
        }
    }

    /** Returns a context that propagates the pending page in addition to the other values. */
    public CallerContext addTo(CallerContext others) {
        return new CallerContext() {

            @Override
            public String capture(String taskName) {
                Object page = pendingPage();
                String values = others.capture(taskName);
                return page == null ? values : PREFIX + write(taskName, page) + ";" + values;
            }

            @Override
            public String captureForStore(String taskName) {
                return others.captureForStore(taskName);
            }

            @Override
            public String captureValues(String taskName) {
                return others.captureValues(taskName);
            }

            @Override
            public String registeredValues(String captured) {
                return others.registeredValues(withoutPage(captured));
            }

            @Override
            public String merge(String taskName, String prepared, String submitter) {
                return others.merge(taskName, withoutPage(prepared), withoutPage(submitter));
            }

            @Override
            public Optional<String> findConflict(String prepared, String submitter) {
                return others.findConflict(withoutPage(prepared), withoutPage(submitter));
            }

            @Override
            public Optional<String> findUnreadable(TaskDefinition task, String captured) {
                return others.findUnreadable(task, withoutPage(captured));
            }

            @Override
            public void restore(String captured) {
                int end = captured.startsWith(PREFIX) ? captured.indexOf(';') : -1;
                if (end >= 0) {
                    ReflectionUtils.invokeMethod(setPage, null, read(captured.substring(PREFIX.length(), end)));
                }
                others.restore(withoutPage(captured));
            }

            // Omits the page, because it contains SQL for the sort order, which a stored task must not supply.
            @Override
            public void restoreFromStore(TaskDefinition task, String captured) {
                others.restoreFromStore(task, withoutPage(captured));
            }

            @Override
            public Bindings readBindings(String captured, boolean required) {
                return others.readBindings(withoutPage(captured), required);
            }

            @Override
            public Bindings captureBindings() {
                return others.captureBindings();
            }

            // Omits the page, which the task has consumed.
            @Override
            public Runnable captureForCompletion(@Nullable String captured) {
                return others.captureForCompletion(captured == null ? null : withoutPage(captured));
            }

            @Override
            public @Nullable CallbackContext captureForCallback(boolean hasUser) {
                return others.captureForCallback(hasUser);
            }

            @Override
            public Mono<?> deferCall(Function<ContextView, Mono<?>> call) {
                return others.deferCall(call);
            }

            @Override
            public void clear() {
                clearPendingPage();
                others.clear();
            }
        };
    }

    private static String withoutPage(String captured) {
        return captured.startsWith(PREFIX) ? captured.substring(captured.indexOf(';') + 1) : captured;
    }

    private String write(String taskName, Object page) {
        try {
            return Base64.getEncoder().encodeToString(format.write(page));
        } catch (ValueCodecException e) {
            throw new HaTaskRejectedException(
                    "Task " + taskName + " was not started: the caller's page of PageHelper cannot be serialized: "
                            + e.getMessage() + ". Call PageHelper.startPage in the task.",
                    taskName,
                    null);
        }
    }

    private @Nullable Object read(String text) {
        try {
            return format.read(Base64.getDecoder().decode(text), null)[0];
        } catch (ValueCodecException e) {
            throw new IllegalStateException(
                    "The caller's page of PageHelper cannot be deserialized, so the method was not called."
                            + " Use the same version of PageHelper on all nodes",
                    e);
        }
    }
}

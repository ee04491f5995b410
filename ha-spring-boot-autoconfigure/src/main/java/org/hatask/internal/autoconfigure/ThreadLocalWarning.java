package org.hatask.internal.autoconfigure;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.dispatch.CallerCheck;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.i18n.LocaleContext;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.DelegatingMessageSource;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Logs a warning, once per task and thread-local, if the caller has set a thread-local that is not registered for
 * propagation, such as a tenant. Whether the task reads the value cannot be observed. {@link ThreadLocalFields} finds
 * the thread-locals. Thread-safe.
 */
final class ThreadLocalWarning implements CallerCheck {

    private static final Logger log = LoggerFactory.getLogger(ThreadLocalWarning.class);

    private static final String REQUEST_HOLDER = "org.springframework.web.context.request.RequestContextHolder";

    /**
     * A thread-local to check.
     *
     * @param value returns the value of the current thread, or null if a task would see the same value
     * @param remedy the sentence of the warning that says what to change
     */
    private record Holder(String name, Supplier<@Nullable Object> value, String remedy, Set<String> reportedTasks) {

        Holder(String name, Supplier<@Nullable Object> value) {
            this(
                    name,
                    value,
                    "If the task needs the value, pass it as an argument, or register the thread-local with Micrometer's"
                            + " ContextRegistry (see docs/context.md)",
                    ConcurrentHashMap.newKeySet());
        }
    }

    private final Supplier<List<Object>> registeredValues;
    private volatile List<Holder> holders = List.of();

    /** @param registeredValues returns the values of the current thread that are propagated */
    ThreadLocalWarning(Supplier<List<Object>> registeredValues) {
        this.registeredValues = registeredValues;
    }

    /** Finds the thread-locals to check. Must be called after the singletons are created. */
    void findHolders(ConfigurableListableBeanFactory beans) {
        ClassLoader loader = beans.getBeanClassLoader();
        if (loader == null || !log.isWarnEnabled()) {
            return;
        }
        List<Holder> found = new ArrayList<>();
        List<String> packages = AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
        for (Field field : ThreadLocalFields.find(packages, loader)) {
            try {
                instances(field, beans)
                        .filter(local -> isSafeToRead(local, field))
                        .forEach(local -> found.add(holder(field, local)));
            } catch (RuntimeException | LinkageError e) {
                log.debug("The thread-local {} cannot be checked", field, e);
            }
        }
        Object messages = beans.getSingleton(AbstractApplicationContext.MESSAGE_SOURCE_BEAN_NAME);
        if (messages != null && !(messages instanceof DelegatingMessageSource)) {
            found.add(new Holder("LocaleContextHolder", ThreadLocalWarning::foreignLocale));
        }
        List<String> requestReaders = ThreadLocalFields.requestReaders(packages, loader);
        if (!requestReaders.isEmpty() && ClassUtils.isPresent(REQUEST_HOLDER, loader)) {
            found.add(requestHolder(requestReaders, loader));
        }
        holders = List.copyOf(found);
    }

    private static Holder requestHolder(List<String> readers, ClassLoader loader) {
        Method getRequest =
                ClassUtils.getMethod(ClassUtils.resolveClassName(REQUEST_HOLDER, loader), "getRequestAttributes");
        return new Holder(
                "RequestContextHolder",
                () -> ReflectionUtils.invokeMethod(getRequest, null),
                "If the task or one of its aspects uses " + String.join(" or ", readers)
                        + ", that code finds no web request. Read the request in the caller, and pass the values as arguments",
                ConcurrentHashMap.newKeySet());
    }

    private static Stream<ThreadLocal<?>> instances(Field field, ConfigurableListableBeanFactory beans) {
        Stream<@Nullable Object> values = Modifier.isStatic(field.getModifiers())
                ? Stream.of(ReflectionUtils.getField(field, null))
                : Stream.of(beans.getBeanNamesForType(field.getDeclaringClass(), false, false))
                        .flatMap(name -> Stream.ofNullable(beans.getSingleton(name)))
                        .map(bean -> Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean))
                        .filter(field.getDeclaringClass()::isInstance)
                        .map(bean -> ReflectionUtils.getField(field, bean));
        return values.filter(Objects::nonNull).map(ThreadLocal.class::cast);
    }

    /**
     * Returns false if reading would create an object of the application on the caller's thread. Such a thread-local is
     * usually a cache, for example of a formatter or a connection.
     */
    private static boolean isSafeToRead(ThreadLocal<?> local, Field field) {
        Class<?> type = ResolvableType.forField(field)
                .as(ThreadLocal.class)
                .getGeneric()
                .toClass();
        boolean hasInitialValue = Objects.requireNonNull(ReflectionUtils.findMethod(local.getClass(), "initialValue"))
                        .getDeclaringClass()
                != ThreadLocal.class;
        return !hasInitialValue
                || BeanUtils.isSimpleValueType(type)
                        && (type == String.class || !CharSequence.class.isAssignableFrom(type))
                || type.isRecord()
                || Collection.class.isAssignableFrom(type)
                || Map.class.isAssignableFrom(type);
    }

    private static Holder holder(Field field, ThreadLocal<?> local) {
        Object initial = initialValue(local);
        return new Holder(field.getDeclaringClass().getName() + "." + field.getName(), () -> {
            Object value = local.get();
            return ObjectUtils.isEmpty(value) || Objects.equals(value, initial) ? null : value;
        });
    }

    private static <T> @Nullable T initialValue(ThreadLocal<T> local) {
        T current = local.get();
        local.remove();
        try {
            return local.get();
        } finally {
            local.set(current);
        }
    }

    /** Returns the caller's locale if its language is not that of a task, which has the default locale. */
    private static @Nullable Object foreignLocale() {
        String language = LocaleContextHolder.getLocale(null).getLanguage();
        return LocaleContextHolder.getLocale().getLanguage().equals(language) ? null : LocaleContextHolder.getLocale();
    }

    @Override
    public void beforeCall(TaskDefinition task) {
        for (Holder holder : holders) {
            Object value = holder.reportedTasks().contains(task.name())
                    ? null
                    : holder.value().get();
            // A registered thread-local is also marked as reported, so that later calls skip the comparison.
            if (value != null && holder.reportedTasks().add(task.name()) && !isRegistered(value)) {
                log.warn(
                        "Task {} is called while the thread-local {} is set. The task runs on another thread and does"
                                + " not see the value. {}. To disable this check, set logging.level.{}=ERROR",
                        task,
                        holder.name(),
                        holder.remedy(),
                        log.getName());
            }
        }
    }

    /** An accessor may also return a part of the thread-local's value, such as the top of a stack. */
    private boolean isRegistered(Object value) {
        Collection<?> parts = value instanceof Map<?, ?> map
                ? map.values()
                : value instanceof Collection<?> collection ? collection : List.of();
        return registeredValues.get().stream()
                .map(each -> each instanceof LocaleContext context ? context.getLocale() : each)
                .anyMatch(each -> value.equals(each) || parts.stream().anyMatch(part -> Objects.equals(part, each)));
    }
}

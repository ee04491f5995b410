package org.hatask.internal.execute;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.BalanceKey;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.MasterKey;
import org.hatask.OffRole;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.Timing;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/**
 * Reads {@link HaTask} from a bean's class, with placeholders and configuration applied, and makes sure that every task
 * can be intercepted and can travel. Thread-safe.
 */
public final class TaskDefinitionFactory {

    /** What can be counted in nanoseconds, as the engine does. */
    private static final Duration MAX_DURATION = Duration.ofNanos(Long.MAX_VALUE);

    /** Annotations of methods that are no business of the bean's callers. */
    private static final List<String> CONTAINER_CALLBACKS = List.of(
            "jakarta.annotation.PostConstruct",
            "jakarta.annotation.PreDestroy",
            "org.springframework.beans.factory.annotation.Autowired",
            "org.springframework.context.event.EventListener");

    private static final Pattern GROUP = Pattern.compile("[A-Za-z0-9._-]{1,50}");

    private final StateFormat format = new StateFormat(Integer.MAX_VALUE, List.of());
    private final UnaryOperator<String> placeholders;
    private final TaskDefaults defaults;
    private final UnaryOperator<Role> roles;
    private final Map<String, TaskOverride> overrides;
    private final Balance defaultBalance;
    private final @Nullable Map<String, Integer> partitions;

    /**
     * @param placeholders resolves <code>${…}</code>
     * @param defaults where neither annotation nor configuration of the task say anything
     * @param roles what a role that was written means in this cluster
     * @param overrides {@code ha.tasks}, by task name
     * @param defaultBalance {@code ha.dispatch.balance}
     * @param partitions how many the groups have that have more than one master; null where the cluster's master is the only one
     */
    public TaskDefinitionFactory(
            UnaryOperator<String> placeholders,
            TaskDefaults defaults,
            UnaryOperator<Role> roles,
            Map<String, TaskOverride> overrides,
            Balance defaultBalance,
            @Nullable Map<String, Integer> partitions) {
        this.placeholders = placeholders;
        this.defaults = defaults;
        this.roles = roles;
        this.overrides = Map.copyOf(overrides);
        this.defaultBalance = defaultBalance;
        this.partitions = partitions;
    }

    /** Whether the class has any task, cheaply enough to ask it of every bean. */
    public static boolean hasTasks(Class<?> beanClass) {
        return AnnotationUtils.isCandidateClass(beanClass, HaTask.class)
                && !annotatedMethods(beanClass).isEmpty();
    }

    /** The methods of a class that are tasks, whether they can be or not. */
    public static Set<Method> taskMethods(Class<?> beanClass) {
        return annotatedMethods(beanClass).keySet();
    }

    /**
     * The tasks of a bean by method.
     *
     * @throws InvalidTaskException when one cannot be a task
     */
    public Map<Method, TaskDefinition> definitions(String beanName, Class<?> anyClass) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        Map<Method, TaskDefinition> tasks = new LinkedHashMap<>();
        annotatedMethods(beanClass)
                .forEach(
                        (method, annotation) -> tasks.put(method, definition(beanName, beanClass, method, annotation)));
        return tasks;
    }

    /** Where the annotation stands, and whether it was written on the method itself. */
    private record FoundAnnotation(HaTask annotation, boolean onMethod) {}

    private static Map<Method, FoundAnnotation> annotatedMethods(Class<?> anyClass) {
        // A proxy that is a subclass has methods of its own, and is no other type for that.
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        // Once for the class: it is asked of every bean of an application, while that starts.
        Map<Class<?>, HaTask> onTypes = annotatedTypes(beanClass);
        return MethodIntrospector.selectMethods(beanClass, (Method method) -> {
            HaTask onMethod = AnnotatedElementUtils.findMergedAnnotation(method, HaTask.class);
            if (onMethod != null) {
                return new FoundAnnotation(onMethod, true);
            }
            if (onTypes.isEmpty() || !isBusinessMethod(method)) {
                return null;
            }
            HaTask onType = annotationOfType(onTypes, beanClass, method);
            return onType == null ? null : new FoundAnnotation(onType, false);
        });
    }

    /** The class and its interfaces as far as they are annotated, the class first. */
    private static Map<Class<?>, HaTask> annotatedTypes(Class<?> beanClass) {
        Map<Class<?>, HaTask> found = new LinkedHashMap<>();
        Stream.concat(Stream.of(beanClass), Arrays.stream(ClassUtils.getAllInterfacesForClass(beanClass)))
                .forEach(type -> {
                    HaTask annotation = AnnotatedElementUtils.getMergedAnnotation(type, HaTask.class);
                    if (annotation != null) {
                        found.putIfAbsent(type, annotation);
                    }
                });
        return found;
    }

    /** On a class the annotation means all its public methods, on an interface those of the interface. */
    private static @Nullable HaTask annotationOfType(Map<Class<?>, HaTask> onTypes, Class<?> beanClass, Method method) {
        for (Map.Entry<Class<?>, HaTask> each : onTypes.entrySet()) {
            if (each.getKey() == beanClass || ClassUtils.hasMethod(each.getKey(), method)) {
                return each.getValue();
            }
        }
        return null;
    }

    /** Public, not static, and none that Java or Spring have declared or call: those are annotated one by one, if at all. */
    private static boolean isBusinessMethod(Method method) {
        return Modifier.isPublic(method.getModifiers())
                && !Modifier.isStatic(method.getModifiers())
                && !ReflectionUtils.isObjectMethod(method)
                && !isFrameworkType(method.getDeclaringClass())
                && CONTAINER_CALLBACKS.stream().noneMatch(name -> AnnotatedElementUtils.isAnnotated(method, name))
                && Arrays.stream(ClassUtils.getAllInterfacesForClass(method.getDeclaringClass()))
                        .filter(TaskDefinitionFactory::isFrameworkType)
                        .noneMatch(type -> ClassUtils.hasMethod(type, method));
    }

    private static boolean isFrameworkType(Class<?> type) {
        return type == Object.class
                || type == AutoCloseable.class
                || type.getName().startsWith("org.springframework.");
    }

    private TaskDefinition definition(String beanName, Class<?> beanClass, Method method, FoundAnnotation found) {
        String where = "Method " + describe(method) + " of bean '" + beanName + "'";
        checkInterceptable(where, beanClass, method);
        checkNotAsync(where, beanClass, method);
        checkReactive(where, method);
        HaTask annotation = found.annotation();
        String name = name(beanName, method, found);
        if (!OneLine.isClean(name)) {
            throw new InvalidTaskException(
                    where + " has a control character in its task name '" + OneLine.of(name) + "'.",
                    "Set @HaTask(name) to a name without line breaks and invisible characters.");
        }
        TaskOverride override = overrides.getOrDefault(name, TaskOverride.NONE);
        RetrySettings retry = retry(where, name, annotation.retry(), override.retry());
        Role role = roles.apply(override.role() != null ? override.role() : annotation.role());
        Delivery delivery = delivery(where, name, method, annotation, override);
        String group = group(where, name, method, role, annotation, override);
        OffRole offRole = override.offRole() != null ? override.offRole() : annotation.offRole();
        List<Type> parameters = parameterTypes(where, beanClass, method);
        boolean async = CompletableFuture.class == method.getReturnType() || Mono.class == method.getReturnType();
        Type result = resultType(where, beanClass, method, async);
        Duration ownTimeout = resolveDuration(where, name, "timeout", override.timeout(), annotation.timeout());
        Duration ownSlowAfter =
                resolveDuration(where, name, "slow-after", override.slowAfter(), annotation.slowAfter());
        Set<Scheduled> schedules = schedules(method);
        return new TaskDefinition(
                name,
                formerNames(where, method, found, override),
                beanName,
                method,
                role,
                group,
                retry,
                or(override.onNodeLoss(), annotation.onNodeLoss()),
                or(ownTimeout, defaults.timeout()),
                or(ownSlowAfter, defaultSlowAfter(ownTimeout)),
                new TaskDefinition.RunLimits(
                        or(ownTimeout, TaskDefinition.NO_LIMIT), or(ownSlowAfter, TaskDefinition.NO_LIMIT)),
                false,
                offRole,
                delivery,
                group.isEmpty()
                        ? balance(where, name, method, role, delivery, annotation, override)
                        : new BalanceSettings(defaultBalance, partitionKey(where, method, group)),
                !schedules.isEmpty(),
                timings(where, schedules),
                initialDelay(where, schedules),
                or(override.misfire(), annotation.misfire()),
                async,
                parameters,
                result,
                signature(parameters, result));
    }

    private static void checkInterceptable(String where, Class<?> beanClass, Method method) {
        int modifiers = method.getModifiers();
        String kind = Modifier.isPrivate(modifiers)
                ? "private"
                : Modifier.isStatic(modifiers) ? "static" : Modifier.isFinal(modifiers) ? "final" : null;
        if (kind != null) {
            throw new InvalidTaskException(
                    where + " is annotated with @HaTask but is " + kind
                            + ", so that calls of it cannot be intercepted.",
                    "Make it a public method that is neither static nor final.");
        }
        if (Modifier.isFinal(beanClass.getModifiers()) && beanClass.getInterfaces().length == 0) {
            throw new InvalidTaskException(
                    where
                            + " is annotated with @HaTask but its class is final, so that calls of it cannot be intercepted.",
                    "Remove 'final' from class " + beanClass.getName()
                            + " (a record is final, too), or let it implement an interface with the method.");
        }
    }

    /** An {@code @Async} proxy would carry the execution to a thread that knows nothing of it, and so dispatch it again. */
    private static void checkNotAsync(String where, Class<?> beanClass, Method method) {
        if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class)) {
            throw new InvalidTaskException(
                    where + " is annotated with @HaTask and with @Async.",
                    "Remove @Async and let the method return a CompletableFuture: then no caller waits for it.");
        }
    }

    /** A stream would have to be kept open between two nodes; and Spring subscribes to a scheduled publisher by itself. */
    private static void checkReactive(String where, Method method) {
        Class<?> result = method.getReturnType();
        if (result != Mono.class && Publisher.class.isAssignableFrom(result)) {
            throw new InvalidTaskException(
                    where + " returns " + result.getName() + ", a stream, which cannot travel to another node.",
                    "Return a Mono of what is needed, such as flux.collectList().");
        }
        if (result == Mono.class && !schedules(method).isEmpty()) {
            throw new InvalidTaskException(
                    where + " is annotated with @HaTask and with @Scheduled but returns a Mono.",
                    "Let a scheduled task return void, and call mono.block() in it.");
        }
    }

    private static Set<Scheduled> schedules(Method method) {
        return AnnotatedElementUtils.findMergedRepeatableAnnotations(method, Scheduled.class);
    }

    /** What is due more often than once a second, or only once, is no schedule of the cluster: the master's firing counts. */
    private List<Timing> timings(String where, Set<Scheduled> schedules) {
        List<Timing> timings = new ArrayList<>();
        for (Scheduled schedule : schedules) {
            String cron = placeholders.apply(schedule.cron());
            Duration rate =
                    resolveDuration(where, schedule.fixedRateString(), schedule.fixedRate(), schedule.timeUnit());
            Duration delay =
                    resolveDuration(where, schedule.fixedDelayString(), schedule.fixedDelay(), schedule.timeUnit());
            Duration pause = rate != null ? rate : delay;
            if (cron.isBlank() && (pause == null || pause.compareTo(Timing.SHORTEST) < 0)) {
                return List.of();
            }
            if (pause != null) {
                timings.add(new Timing(null, null, rate, rate != null ? null : delay));
            } else if (!cron.equals(Scheduled.CRON_DISABLED)) {
                timings.add(cron(where, cron, placeholders.apply(schedule.zone())));
            }
        }
        return timings;
    }

    private static Timing cron(String where, String cron, String zone) {
        try {
            CronExpression.parse(cron);
            return new Timing(cron, zone.isBlank() ? null : ZoneId.of(zone), null, null);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new InvalidTaskException(
                    where + " has a schedule that cannot be understood: " + e.getMessage() + ".",
                    "Write it like @Scheduled(cron = \"0 30 2 * * *\", zone = \"Europe/Berlin\"): second, minute,"
                            + " hour, day, month, weekday.");
        }
    }

    private Duration initialDelay(String where, Set<Scheduled> schedules) {
        return schedules.stream()
                .map(schedule -> resolveDuration(
                        where, schedule.initialDelayString(), schedule.initialDelay(), schedule.timeUnit()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(Duration.ZERO);
    }

    /** As Spring understands it; null where nothing is said. */
    private @Nullable Duration resolveDuration(String where, String text, long number, TimeUnit unit) {
        String written = placeholders.apply(text);
        if (written.isBlank()) {
            return number < 0 ? null : Duration.of(number, unit.toChronoUnit());
        }
        try {
            return DurationFormatterUtils.detectAndParse(
                    written, DurationFormat.Unit.fromChronoUnit(unit.toChronoUnit()));
        } catch (IllegalArgumentException e) {
            throw new InvalidTaskException(
                    where + " has a schedule that cannot be understood: '" + written + "' is no duration.",
                    "Write it like 500ms, 30s or 10m.");
        }
    }

    private String name(String beanName, Method method, FoundAnnotation found) {
        String written = placeholders.apply(found.annotation().name());
        if (written.isBlank()) {
            return beanName + "." + method.getName();
        }
        return found.onMethod() ? written : written + "." + method.getName();
    }

    private List<String> formerNames(String where, Method method, FoundAnnotation found, TaskOverride override) {
        List<String> configured = override.formerNames();
        List<String> written = configured != null
                ? configured
                : Stream.of(found.annotation().formerNames()).map(placeholders).toList();
        if (written.stream().anyMatch(String::isBlank)) {
            throw new InvalidTaskException(
                    where + " has an empty former name.",
                    "Write the whole name that the task had, such as formerNames = \"beanName.methodName\".");
        }
        String suffix = configured != null || found.onMethod() ? "" : "." + method.getName();
        return written.stream().map(former -> former + suffix).toList();
    }

    /** A long timeout alone declares a long task, whose calls must not make their node look slow. */
    private Duration defaultSlowAfter(@Nullable Duration ownTimeout) {
        return ownTimeout != null && ownTimeout.compareTo(TaskDefinition.LONG_TIMEOUT) >= 0
                ? Collections.max(List.of(defaults.slowAfter(), ownTimeout.dividedBy(2)))
                : defaults.slowAfter();
    }

    /** Returns the duration that the task declares, or null if it declares none. */
    private @Nullable Duration resolveDuration(
            String where, String name, String attribute, @Nullable Duration override, String annotated) {
        Duration time = override;
        if (time == null) {
            String written = placeholders.apply(annotated);
            if (written.isBlank()) {
                return null;
            }
            time = parseDuration(where, attribute, written);
        }
        check(
                where,
                name,
                attribute,
                time.toString(),
                !time.isNegative() && !time.isZero() && time.compareTo(MAX_DURATION) <= 0,
                "more than zero and less than 290 years");
        return Collections.min(List.of(time, TaskDefinition.NO_LIMIT));
    }

    /** Empty where the cluster's master executes it: also where configuration takes the annotation's group away. */
    private String group(
            String where, String name, Method method, Role role, HaTask annotation, TaskOverride override) {
        String group = override.group() != null ? override.group() : placeholders.apply(annotation.group());
        boolean hasKey = BalanceSettings.keyParameter(where, method, MasterKey.class) != BalanceSettings.NO_KEY;
        if (group.isEmpty()) {
            if (hasKey && override.group() == null) {
                throw new InvalidTaskException(
                        where + " has a parameter with @MasterKey but no group whose masters share the keys.",
                        "Name one: @HaTask(role = MASTER, group = \"accounts\"), and set ha.groups.accounts.partitions=64.");
            }
            return group;
        }
        if (role != Role.MASTER) {
            throw new InvalidTaskException(
                    where + " is for the master of group '" + group + "' but has the role " + role + ".",
                    "Set role = MASTER, or take the group away; in the annotation or with ha.tasks.\"[" + name
                            + "]\".role.");
        }
        if (!GROUP.matcher(group).matches()) {
            throw new InvalidTaskException(
                    where + " is for the master of group '" + group + "', which is no name.",
                    "Take up to 50 letters, digits, dots, hyphens and underscores.");
        }
        if (partitions == null) {
            return "";
        }
        if (hasKey && !partitions.containsKey(group)) {
            throw new InvalidTaskException(
                    where + " has a parameter with @MasterKey, but how many masters share the keys of group '" + group
                            + "' is not set.",
                    "Set ha.groups." + group
                            + ".partitions=64, the same on every node: several for each node that there may be.");
        }
        int masters = partitions.getOrDefault(group, 1);
        boolean isRecorded = or(override.delivery(), annotation.delivery()) == Delivery.DURABLE
                || !schedules(method).isEmpty();
        if (masters > 1 && (!hasKey || isRecorded)) {
            throw new InvalidTaskException(
                    where + " is for group '" + group + "', which has " + masters + " masters, and "
                            + (hasKey ? "is durable or scheduled." : "no parameter says which of them executes it."),
                    hasKey
                            ? "Let it call another task that has the key, with delivery = DIRECT."
                            : "Mark the parameter whose argument is the key with @MasterKey, or take another group.");
        }
        return group;
    }

    /** Who calls a durable task does not wait for its value: it may come when the caller is long gone. */
    private static Delivery delivery(
            String where, String name, Method method, HaTask annotation, TaskOverride override) {
        Delivery delivery = or(override.delivery(), annotation.delivery());
        Class<?> result = method.getReturnType();
        if (delivery == Delivery.DURABLE && result != void.class && result != CompletableFuture.class) {
            throw new InvalidTaskException(
                    where + " is a durable task but returns " + result.getName() + ".",
                    "Let it return void or a CompletableFuture of the value, or take delivery = DURABLE away (or"
                            + " ha.tasks.\"[" + name + "]\".delivery).");
        }
        return delivery;
    }

    /** A task for the master has one candidate, so a default that needs a key need not bother it. */
    /** Returns the index of the parameter that selects the partition. In a group with one partition, no parameter does. */
    private int partitionKey(String where, Method method, String group) {
        return partitions != null && partitions.getOrDefault(group, 1) > 1
                ? BalanceSettings.keyParameter(where, method, MasterKey.class)
                : BalanceSettings.NO_KEY;
    }

    private BalanceSettings balance(
            String where,
            String name,
            Method method,
            Role role,
            Delivery delivery,
            HaTask annotation,
            TaskOverride override) {
        Balance written = or(override.balance(), annotation.balance());
        Balance balance = written == Balance.DEFAULT ? defaultBalance : written;
        int keyParameter = BalanceSettings.keyParameter(where, method, BalanceKey.class);
        if (delivery == Delivery.DURABLE) {
            checkNotBalanced(where, name, written, keyParameter);
            return new BalanceSettings(balance, keyParameter);
        }
        if (balance == Balance.CONSISTENT_HASH
                && keyParameter == BalanceSettings.NO_KEY
                && (role != Role.MASTER || written == balance)) {
            throw new InvalidTaskException(
                    where + " is balanced by consistent hash but no parameter is the key.",
                    "Mark the parameter whose argument is the key with @BalanceKey, or choose another strategy with"
                            + " @HaTask(balance = …), ha.tasks.\"[" + name + "]\".balance or ha.dispatch.balance.");
        }
        return new BalanceSettings(balance, keyParameter);
    }

    /** No strategy is asked for a durable task: what has no effect must not look as if it had one. */
    private static void checkNotBalanced(String where, String name, Balance written, int keyParameter) {
        if (written != Balance.DEFAULT) {
            throw new InvalidTaskException(
                    where + " is a durable task with balance = " + written
                            + ", but durable tasks are not balanced: nodes take what they have places for.",
                    "Take the balance away from @HaTask (or ha.tasks.\"[" + name
                            + "]\".balance), or delivery = DURABLE (or ha.tasks.\"[" + name + "]\".delivery).");
        }
        if (keyParameter != BalanceSettings.NO_KEY) {
            throw new InvalidTaskException(
                    where
                            + " is a durable task with @BalanceKey, but durable tasks are not balanced, so that tasks with the"
                            + " same key may be executed on any nodes, and at the same time.",
                    "Take @BalanceKey away, or delivery = DURABLE (or ha.tasks.\"[" + name + "]\".delivery).");
        }
    }

    private RetrySettings retry(
            String where, String name, Retry annotation, TaskOverride.@Nullable RetryOverride override) {
        Duration delay = parseDuration(where, "retry.delay", placeholders.apply(annotation.delay()));
        Duration maxDelay = parseDuration(where, "retry.max-delay", placeholders.apply(annotation.maxDelay()));
        RetrySettings retry = new RetrySettings(
                annotation.maxAttempts(),
                delay,
                annotation.multiplier(),
                maxDelay,
                annotation.jitter(),
                List.of(annotation.retryFor()),
                List.of(annotation.noRetryFor()));
        if (override != null) {
            retry = new RetrySettings(
                    or(override.maxAttempts(), retry.maxAttempts()),
                    or(override.delay(), retry.delay()),
                    or(override.multiplier(), retry.multiplier()),
                    or(override.maxDelay(), retry.maxDelay()),
                    or(override.jitter(), retry.jitter()),
                    or(override.retryFor(), retry.retryFor()),
                    or(override.noRetryFor(), retry.noRetryFor()));
        }
        check(where, name, "retry.max-attempts", retry.maxAttempts(), retry.maxAttempts() >= 1, "at least 1");
        check(where, name, "retry.delay", retry.delay(), !retry.delay().isNegative(), "zero or more");
        check(
                where,
                name,
                "retry.max-delay",
                retry.maxDelay(),
                !retry.maxDelay().isNegative(),
                "zero or more");
        check(where, name, "retry.multiplier", retry.multiplier(), retry.multiplier() >= 1, "at least 1");
        check(
                where,
                name,
                "retry.jitter",
                retry.jitter(),
                retry.jitter() >= 0 && retry.jitter() < 1,
                "at least 0 and less than 1");
        return retry;
    }

    private static <T> T or(@Nullable T override, T fallback) {
        return override != null ? override : fallback;
    }

    private static void check(
            String where, String name, String attribute, Object value, boolean good, String expected) {
        if (!good) {
            throw new InvalidTaskException(
                    where + " has " + attribute + " = " + value + ".",
                    "It must be " + expected + "; set it in the annotation or with ha.tasks.\"[" + name + "]\"."
                            + attribute + ".");
        }
    }

    private static Duration parseDuration(String where, String attribute, String text) {
        try {
            return DurationFormatterUtils.detectAndParse(text);
        } catch (IllegalArgumentException e) {
            throw new InvalidTaskException(
                    where + " has " + attribute + " = '" + text + "', which is no duration.",
                    "Write it like 500ms, 30s or 10m.");
        }
    }

    private List<Type> parameterTypes(String where, Class<?> beanClass, Method method) {
        List<Type> types = new ArrayList<>();
        Type[] declared = method.getGenericParameterTypes();
        for (int i = 0; i < declared.length; i++) {
            Type type = GenericTypeResolver.resolveType(declared[i], beanClass);
            requireSerializable(where, method.getParameters()[i].getName(), type);
            types.add(type);
        }
        return types;
    }

    private Type resultType(String where, Class<?> beanClass, Method method, boolean async) {
        Type declared = GenericTypeResolver.resolveType(method.getGenericReturnType(), beanClass);
        if (!async && Future.class.isAssignableFrom(method.getReturnType())) {
            throw new InvalidTaskException(
                    where + " returns " + method.getReturnType().getName() + ", which cannot travel to another node.",
                    "Return the value itself, void, or a CompletableFuture or Mono of the value.");
        }
        Type type = async ? ResolvableType.forType(declared).getGeneric(0).getType() : declared;
        if (type != void.class && type != Void.class) {
            requireSerializable(where, "what it returns", type);
        }
        return type;
    }

    private void requireSerializable(String where, String what, Type type) {
        String problem = format.findProblem(what, type);
        if (problem != null) {
            throw new InvalidTaskException(
                    where + " cannot be called on another node: " + problem + ".",
                    "Pass what the method needs of it instead, as a record for example, or declare the field transient: then"
                            + " it stays behind.");
        }
    }

    private static String signature(List<Type> parameters, Type result) {
        return parameters.stream().map(Type::getTypeName).collect(Collectors.joining(",", "(", ")"))
                + result.getTypeName();
    }

    private static String describe(Method method) {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName() + "("
                + Arrays.stream(method.getParameterTypes())
                        .map(Class::getSimpleName)
                        .collect(Collectors.joining(", "))
                + ")";
    }
}

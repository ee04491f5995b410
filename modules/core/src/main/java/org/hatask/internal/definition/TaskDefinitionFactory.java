package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringValueResolver;

/**
 * Builds task definitions from the {@link HaTask} annotations of a bean's class, with placeholders and configuration
 * applied. This class finds the methods. Each group of settings reads and checks its own values from a {@link
 * TaskMethod}. Thread-safe.
 */
public final class TaskDefinitionFactory {

    /** Annotations of methods that Spring calls. An annotation on the class does not make these methods tasks. */
    private static final List<String> CONTAINER_CALLBACKS = List.of(
            "jakarta.annotation.PostConstruct",
            "jakarta.annotation.PreDestroy",
            "org.springframework.beans.factory.annotation.Autowired",
            "org.springframework.context.event.EventListener");

    private final StateFormat format = new StateFormat(Integer.MAX_VALUE, List.of());
    private final UnaryOperator<String> placeholders;
    private final TaskDefaults defaults;
    private final UnaryOperator<Role> roles;
    private final Function<String, @Nullable TaskOverride> overrides;
    private final Balance defaultBalance;
    private final @Nullable Map<String, Integer> partitions;

    /**
     * @param placeholders resolves <code>${…}</code>
     * @param defaults the values for tasks whose annotation and configuration set none
     * @param roles maps a declared role to the effective role in this cluster's topology
     * @param overrides returns the properties below {@code ha.tasks} for a task name, or null if there are none
     * @param defaultBalance {@code ha.dispatch.balance}
     * @param partitions the configured partition counts, by group; null if the topology has no groups
     */
    public TaskDefinitionFactory(
            UnaryOperator<String> placeholders,
            TaskDefaults defaults,
            UnaryOperator<Role> roles,
            Function<String, @Nullable TaskOverride> overrides,
            Balance defaultBalance,
            @Nullable Map<String, Integer> partitions) {
        this.placeholders = placeholders;
        this.defaults = defaults;
        this.roles = roles;
        this.overrides = overrides;
        this.defaultBalance = defaultBalance;
        this.partitions = partitions;
    }

    /** Returns whether the class has a task. The check is cheap enough for every bean. */
    public static boolean hasTasks(Class<?> beanClass) {
        return AnnotationUtils.isCandidateClass(beanClass, HaTask.class)
                && canListMethods(beanClass)
                && !annotatedMethods(beanClass).isEmpty();
    }

    /**
     * Returns false if a signature has a class of a missing library. Spring accepts such an object from a
     * {@code FactoryBean} or as a registered singleton, but can neither inject into the object nor proxy it.
     */
    public static boolean canListMethods(Class<?> beanClass) {
        try {
            ReflectionUtils.doWithMethods(beanClass, method -> {});
            return true;
        } catch (IllegalStateException e) {
            return false;
        }
    }

    /**
     * Refuses an {@code @HaTask} on the class that applies to no method, and a {@code @TaskKey} in a method of the class that is no task.
     *
     * @param hasTasks the result of {@link #hasTasks}
     */
    public static void refuseIgnoredAnnotations(String beanName, Class<?> anyClass, boolean hasTasks) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        if (!hasTasks && AnnotatedElementUtils.hasAnnotation(beanClass, HaTask.class)) {
            throw new InvalidTaskException(
                    "Bean '" + beanName
                            + "' has @HaTask on its type, but the annotation applies to none of its methods.",
                    "Make the methods public. Give an inherited method, or one that Spring calls, its own @HaTask.");
        }
        for (Method method : canListMethods(beanClass) ? beanClass.getDeclaredMethods() : new Method[0]) {
            // Compares names, because compilers copy the annotation to the methods that they generate for a task.
            if (!method.isSynthetic()
                    && BalanceSettings.hasKey(method)
                    && !hasKeyInInterface(method, beanClass)
                    && taskMethods(beanClass).stream()
                            .noneMatch(task -> task.getName().equals(method.getName()))) {
                throw new InvalidTaskException(
                        "The method " + method.getName() + " of bean '" + beanName + "' has @TaskKey, but is no task.",
                        "Add @HaTask to the method, or remove @TaskKey.");
            }
        }
    }

    /** The real implementation of such an interface can make the method a task, although its mock or its client is none. */
    private static boolean hasKeyInInterface(Method method, Class<?> beanClass) {
        Method declared = ClassUtils.getInterfaceMethodIfPossible(method, beanClass);
        return declared.getDeclaringClass().isInterface() && BalanceSettings.hasKey(declared);
    }

    /** Returns the methods that are declared as tasks, without validating them. */
    public static Set<Method> taskMethods(Class<?> beanClass) {
        return annotatedMethods(beanClass).keySet();
    }

    /**
     * Returns the tasks of a bean by method, without their timings. Uses no other bean, so a post-processor may call this method.
     *
     * @throws InvalidTaskException if a method is not a valid task
     */
    public Map<Method, TaskDefinition> definitions(String beanName, Class<?> anyClass) {
        return definitions(beanName, anyClass, null);
    }

    /**
     * Returns the tasks of a bean, by method.
     *
     * @param expressions resolves the placeholders and expressions of {@code @Scheduled}; null to leave out the timings
     * @throws InvalidTaskException if a method is not a valid task
     */
    public Map<Method, TaskDefinition> definitions(
            String beanName, Class<?> anyClass, @Nullable StringValueResolver expressions) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        Map<Method, TaskDefinition> tasks = new LinkedHashMap<>();
        annotatedMethods(beanClass)
                .forEach((method, found) ->
                        tasks.put(method, definition(taskMethod(beanName, beanClass, method, found), expressions)));
        return tasks;
    }

    /** Refuses a call on {@code this} that would give a wrong result. */
    public void checkCallsOnThis(String beanName, Class<?> anyClass, @Nullable MasterOnly masterOnly) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        List<TaskMethod> tasks = annotatedMethods(beanClass).entrySet().stream()
                .map(each -> taskMethod(beanName, beanClass, each.getKey(), each.getValue()))
                .toList();
        CallsOnThis.check(beanClass, tasks, refusedMethods(beanName, beanClass).keySet(), masterOnly);
    }

    /** Compares the tasks of a bean with their declarations in its interfaces, which a client may import. */
    public void checkInterfaces(String beanName, Class<?> anyClass) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        annotatedMethods(beanClass).forEach((method, found) -> {
            TaskMethod task = taskMethod(beanName, beanClass, method, found);
            importableDeclarations(task).forEach(new ImportRules(task)::checkImplementationOf);
        });
    }

    /** Returns the method as a client would see it, for each interface of the bean that declares it as a task with a name. */
    private Stream<TaskMethod> importableDeclarations(TaskMethod task) {
        return withSuperinterfaces(ClassUtils.getAllInterfacesForClass(task.beanClass()))
                .distinct()
                .flatMap(type -> Arrays.stream(type.getMethods())
                        .filter(method -> !method.isBridge() && isImplementedBy(method, task))
                        .flatMap(method -> Stream.ofNullable(findAnnotation(annotatedTypes(type), type, method))
                                .map(found -> taskMethod(task.beanName(), type, method, found))))
                .filter(TaskMethod::hasDeclaredName);
    }

    private static boolean isImplementedBy(Method declared, TaskMethod task) {
        return declared.getName().equals(task.method().getName())
                && BridgeMethodResolver.findBridgedMethod(ClassUtils.getMostSpecificMethod(declared, task.beanClass()))
                        .equals(BridgeMethodResolver.findBridgedMethod(task.method()));
    }

    /**
     * Returns the methods that would be tasks with a {@linkplain TaskMethod#requirement() requirement} if they were public, each with the
     * message that refuses its call.
     */
    public Map<Method, String> refusedMethods(String beanName, Class<?> anyClass) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        HaTask annotation = AnnotatedElementUtils.getMergedAnnotation(beanClass, HaTask.class);
        Map<Method, String> refused = new LinkedHashMap<>();
        if (annotation == null) {
            return refused;
        }
        for (Method method :
                ReflectionUtils.getUniqueDeclaredMethods(beanClass, TaskDefinitionFactory::lacksOnlyPublic)) {
            TaskMethod task = taskMethod(beanName, beanClass, method, new FoundAnnotation(annotation, false));
            String requirement = task.requirement();
            if (requirement != null) {
                refused.put(
                        method,
                        task.where() + " was not called. The @HaTask of its class " + requirement
                                + ", but applies only to public methods, so this method would run at once on the caller's node."
                                + " For an ordinary method, such as a getter, move @HaTask from the class to its tasks."
                                + " If the method is meant as a task, make it public.");
            }
        }
        return refused;
    }

    /** Refuses a schedule that Spring would run on every node, although the {@code @HaTask} of its class excludes some nodes. */
    public void refuseNonPublicSchedules(String beanName, Class<?> anyClass) {
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        HaTask annotation = AnnotatedElementUtils.getMergedAnnotation(beanClass, HaTask.class);
        if (annotation == null) {
            return;
        }
        for (Method method : ReflectionUtils.getUniqueDeclaredMethods(beanClass)) {
            if (Modifier.isPublic(method.getModifiers())
                    || Modifier.isStatic(method.getModifiers())
                    || !AnnotatedElementUtils.isAnnotated(method.getDeclaringClass(), HaTask.class)
                    || AnnotatedElementUtils.hasAnnotation(method, HaTask.class)
                    || isContainerCallback(method)) {
                continue;
            }
            TaskMethod task = taskMethod(beanName, beanClass, method, new FoundAnnotation(annotation, false));
            if (task.scheduled() && task.excludesNodes()) {
                throw task.invalid(
                        "has @Scheduled and would run on every node, because the @HaTask of its class applies only to"
                                + " public methods.",
                        "Make the method public. If it should run on every node, move @HaTask from the class to its tasks.");
            }
        }
    }

    private static boolean isContainerCallback(Method method) {
        return CONTAINER_CALLBACKS.stream().anyMatch(name -> AnnotatedElementUtils.isAnnotated(method, name));
    }

    private static boolean lacksOnlyPublic(Method method) {
        Class<?> parent = method.getDeclaringClass().getSuperclass();
        Method overridden = parent == null
                ? null
                : ReflectionUtils.findMethod(parent, method.getName(), method.getParameterTypes());
        return (method.getModifiers() & (Modifier.PUBLIC | Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) == 0
                && !method.isSynthetic()
                && AnnotatedElementUtils.isAnnotated(method.getDeclaringClass(), HaTask.class)
                && (overridden == null || lacksOnlyPublic(overridden))
                && !SpringCallbacks.mayCall(method)
                && !mayBeFallback(method);
    }

    /** Resilience4j calls a {@code fallbackMethod} on the proxy, and passes the exception last. */
    private static boolean mayBeFallback(Method method) {
        int count = method.getParameterCount();
        return count > 0 && Throwable.class.isAssignableFrom(method.getParameterTypes()[count - 1]);
    }

    private TaskMethod taskMethod(String beanName, Class<?> beanClass, Method method, FoundAnnotation found) {
        String declared = placeholders.apply(found.annotation().name());
        String prefix = declared.isBlank() ? beanName : declared;
        String name = found.onMethod() && !declared.isBlank() ? declared : prefix + "." + KotlinFunctions.name(method);
        TaskOverride override = requireNonNullElse(overrides.apply(name), TaskOverride.NONE);
        return new TaskMethod(
                name, beanName, beanClass, method, found.annotation(), found.onMethod(), override, placeholders);
    }

    TaskDefinition definition(TaskMethod task, @Nullable StringValueResolver expressions) {
        if (!OneLine.isClean(task.name())) {
            throw task.invalid(
                    "has a control character in its task name '" + OneLine.of(task.name()) + "'.",
                    "Set @HaTask(name) to a name without line breaks, invisible characters and halves of surrogate pairs.");
        }
        if (!task.hasDeclaredName() && task.beanName().matches(".*#[1-9][0-9]*")) {
            throw task.invalid(
                    "takes its task name from the bean name '" + task.beanName() + "'. Spring numbers such beans in the"
                            + " order of their registration, so another release could run this bean's tasks on another bean.",
                    "Give each of these beans a name of its own, also the one that ends in #0. If tasks are stored under"
                            + " the old names, let them finish first, or give each bean a subclass that overrides the"
                            + " method with the old name, such as @HaTask(name = \"" + task.name() + "\").");
        }
        Set<String> sharedPackages = importableDeclarations(task)
                .filter(declared -> declared.name().equals(task.name()))
                .map(declared -> declared.beanClass().getPackageName())
                .collect(Collectors.toSet());
        Signature signature = Signature.read(task, format, sharedPackages);
        RetrySettings retry = RetrySettings.read(task, defaults);
        if (task.isImported()) {
            new ImportRules(task).checkImport(retry);
        }
        new BulkCheck(task).check(signature, retry);
        Role role = roles.apply(task.declaredRole());
        Placement placement = Placement.read(task, signature.resultType(), role, defaultBalance, partitions);
        FlowSettings flow = new FlowDeclaration(task).read(role);
        return new TaskDefinition(
                task.name(),
                signature,
                task.annotation().delivery(),
                placement,
                flow,
                retry,
                DirectSettings.read(task, defaults, flow.isOrdered()),
                StoredSettings.read(task),
                new ScheduleDeclaration(task).read(expressions));
    }

    /** The annotation of a task, and whether the annotation is on the method rather than on a type. */
    private record FoundAnnotation(HaTask annotation, boolean onMethod) {}

    private static Map<Method, FoundAnnotation> annotatedMethods(Class<?> anyClass) {
        // A CGLIB proxy overrides the methods, so inspect the original class.
        Class<?> beanClass = ClassUtils.getUserClass(anyClass);
        // Look up the type annotations only once, because this method runs for every bean during startup.
        Map<Class<?>, HaTask> onTypes = annotatedTypes(beanClass);
        return MethodIntrospector.selectMethods(
                beanClass, (Method method) -> findAnnotation(onTypes, beanClass, method));
    }

    private static @Nullable FoundAnnotation findAnnotation(
            Map<Class<?>, HaTask> onTypes, Class<?> beanClass, Method method) {
        HaTask onMethod = AnnotatedElementUtils.findMergedAnnotation(method, HaTask.class);
        if (onMethod != null) {
            return KotlinFunctions.isGeneratedOverload(method) ? null : new FoundAnnotation(onMethod, true);
        }
        if (onTypes.isEmpty() || !isBusinessMethod(method) || KotlinFunctions.isGeneratedOverload(method)) {
            return null;
        }
        HaTask onType = annotationOfType(onTypes, beanClass, method);
        return onType == null ? null : new FoundAnnotation(onType, false);
    }

    /** Returns the annotations on the class and on its interfaces, starting with the class. */
    private static Map<Class<?>, HaTask> annotatedTypes(Class<?> beanClass) {
        Map<Class<?>, HaTask> found = new LinkedHashMap<>();
        Stream.concat(Stream.of(beanClass), withSuperinterfaces(ClassUtils.getAllInterfacesForClass(beanClass)))
                .forEach(type -> {
                    HaTask annotation = AnnotatedElementUtils.getMergedAnnotation(type, HaTask.class);
                    if (annotation != null) {
                        found.putIfAbsent(type, annotation);
                    }
                });
        return found;
    }

    private static Stream<Class<?>> withSuperinterfaces(Class<?>[] interfaces) {
        return Stream.concat(
                Arrays.stream(interfaces),
                Arrays.stream(interfaces).flatMap(type -> withSuperinterfaces(type.getInterfaces())));
    }

    /**
     * An annotation on a class applies to the methods that this class and its subclasses declare. An annotation on an
     * interface applies to that interface's methods.
     */
    private static @Nullable HaTask annotationOfType(Map<Class<?>, HaTask> onTypes, Class<?> beanClass, Method method) {
        Class<?> declaring = BridgeMethodResolver.findBridgedMethod(method).getDeclaringClass();
        if (!declaring.isInterface() && AnnotatedElementUtils.isAnnotated(declaring, HaTask.class)) {
            // The annotation of a subclass replaces that of its base class.
            return onTypes.get(beanClass);
        }
        for (Map.Entry<Class<?>, HaTask> each : onTypes.entrySet()) {
            if (each.getKey().isInterface() && ClassUtils.hasMethod(each.getKey(), method)) {
                return each.getValue();
            }
        }
        return null;
    }

    /**
     * Returns whether an annotation on a type applies to the method. Methods that Java or Spring declare or call must
     * be annotated individually.
     */
    private static boolean isBusinessMethod(Method method) {
        return Modifier.isPublic(method.getModifiers())
                && !Modifier.isStatic(method.getModifiers())
                && !ReflectionUtils.isObjectMethod(method)
                && !KotlinFunctions.isPropertyAccessor(method)
                && !isFrameworkType(method.getDeclaringClass())
                && !isContainerCallback(method)
                && Arrays.stream(ClassUtils.getAllInterfacesForClass(method.getDeclaringClass()))
                        .filter(TaskDefinitionFactory::isFrameworkType)
                        .noneMatch(type -> ClassUtils.hasMethod(type, method));
    }

    /** The class of a mock has the annotation of the mocked interface, and methods of Mockito. */
    private static boolean isFrameworkType(Class<?> type) {
        return type == Object.class
                || type == AutoCloseable.class
                || type.getName().startsWith("org.springframework.")
                || type.getName().startsWith("org.mockito.");
    }
}

package org.hatask.internal.definition;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.Type;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.Lifecycle;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/**
 * Checks the calls of a bean's tasks on {@code this}, which bypass the proxy. Refuses such a call if the task has a {@linkplain
 * TaskMethod#requirement() requirement}, and an <em>entry</em> that does not meet the requirement leads to the call. An entry is a
 * constructor, a task, or another method that a bean or Spring can call. Used by one thread.
 */
final class CallsOnThis {

    private static final Logger log = LoggerFactory.getLogger(CallsOnThis.class);

    private static final String REMEDY =
            "Move the task to another bean, or inject the bean into itself with @Lazy and call the"
                    + " task on that field. If an ordinary call is meant, move the task's body to a private method, and call that method.";

    private final Class<?> beanClass;
    private final @Nullable MasterOnly masterOnly;
    private final Map<String, TaskMethod> tasksBySignature = new HashMap<>();

    /** The methods and constructors of the class and its supertypes, with their calls on {@code this}. Subclasses come first. */
    private final Map<Executable, List<MethodCalls.Call>> calls = new LinkedHashMap<>();

    private CallsOnThis(Class<?> beanClass, Collection<TaskMethod> tasks, @Nullable MasterOnly masterOnly) {
        this.beanClass = beanClass;
        this.masterOnly = masterOnly;
        for (TaskMethod task : tasks) {
            signaturesOf(task.method(), beanClass).forEach(signature -> tasksBySignature.put(signature, task));
        }
        for (Class<?> type : hierarchy(beanClass)) {
            Map<String, List<MethodCalls.Call>> byCaller = new HashMap<>();
            List<Executable> members = new ArrayList<>(List.of(type.getDeclaredMethods()));
            members.addAll(List.of(type.getDeclaredConstructors()));
            for (Executable member : members) {
                calls.put(member, byCaller.computeIfAbsent(signature(member), any -> new ArrayList<>()));
            }
            for (MethodCalls.Call call : MethodCalls.in(type)) {
                if (call.onThis()) {
                    byCaller.computeIfAbsent(call.callerSignature(), any -> new ArrayList<>())
                            .add(call);
                }
            }
        }
    }

    /** @param refusedMethods the methods whose calls the proxy refuses, and which are therefore no entries */
    static void check(
            Class<?> beanClass,
            Collection<TaskMethod> tasks,
            Set<Method> refusedMethods,
            @Nullable MasterOnly masterOnly) {
        CallsOnThis found;
        try {
            found = new CallsOnThis(beanClass, tasks, masterOnly);
        } catch (RuntimeException | LinkageError e) {
            log.debug("Cannot read {}, so calls of its tasks on 'this' are not checked", beanClass, e);
            return;
        }
        found.calls.keySet().stream()
                .filter(member -> found.isEntry(member) && !refusedMethods.contains(member))
                .forEach(entry -> found.followCalls(entry, null));
        tasks.forEach(task -> found.followCalls(task.method(), task));
    }

    /** Returns false for a task, which is checked separately. */
    private boolean isEntry(Executable member) {
        if (!(member instanceof Method method)) {
            return true;
        }
        int modifiers = method.getModifiers();
        boolean isPrivate = Modifier.isPrivate(modifiers);
        // A final method runs on the proxy, so its calls on 'this' are dispatched.
        if (method.isSynthetic() || Modifier.isStatic(modifiers) || (Modifier.isFinal(modifiers) && !isPrivate)) {
            return false;
        }
        if (!isPrivate
                && (tasksBySignature.containsKey(signature(method))
                        || !method.equals(find(beanClass, signature(method))))) {
            return false;
        }
        return !(isPrivate || Modifier.isProtected(modifiers)) || SpringCallbacks.mayCall(method);
    }

    /** @param caller the task whose method is the entry, or null */
    private void followCalls(Executable entry, @Nullable TaskMethod caller) {
        Set<Executable> reached = new HashSet<>(Set.of(entry));
        Deque<Executable> open = new ArrayDeque<>(reached);
        while (!open.isEmpty()) {
            for (MethodCalls.Call call : calls.getOrDefault(open.remove(), List.of())) {
                Executable called = target(call);
                TaskMethod task = calledTask(call, called);
                if (task == null) {
                    // The calls of a task are checked against that task's own declaration.
                    if (called != null && reached.add(called)) {
                        open.add(called);
                    }
                } else if (task.requirement() != null
                        && !(caller == null ? meetsRequirement(entry, task) : mayCall(caller, task))) {
                    throw refusal(entry, call, task);
                }
            }
        }
    }

    /** A call on {@code super} reaches a task only if the bean inherits that implementation. */
    private @Nullable TaskMethod calledTask(MethodCalls.Call call, @Nullable Executable called) {
        TaskMethod task = tasksBySignature.get(call.signature());
        return task != null && (!isFixed(call, called) || task.method().equals(called)) ? task : null;
    }

    private InvalidTaskException refusal(Executable entry, MethodCalls.Call call, TaskMethod task) {
        String name = entry instanceof Constructor
                ? "A constructor of " + beanClass.getName()
                : beanClass.getName() + "." + entry.getName() + "()";
        String helper =
                entry instanceof Method && !call.caller().equals(entry.getName()) ? " in " + call.caller() + "()" : "";
        boolean isTask = tasksBySignature.containsKey(signature(entry));
        return new InvalidTaskException(
                name + " calls " + task.method().getName() + "() on 'this'" + helper + ", which bypasses @HaTask. Task "
                        + task.name() + " " + task.requirement()
                        + ", but would run at once, as an ordinary method on the caller's node.",
                REMEDY + (isTask ? "" : " If only tasks use the calling method, make it private."));
    }

    /** Returns whether the caller already runs where the task must run, and whether it can stand in for the rest of the task's declaration. */
    private static boolean mayCall(TaskMethod caller, TaskMethod task) {
        boolean hasRole = task.declaredRole() == Role.ANY
                || (task.declaredRole() == caller.declaredRole()
                        && task.declaredGroup().equals(caller.declaredGroup()));
        if (!hasRole || !Placement.requires(caller).containsAll(Placement.requires(task))) {
            return false;
        }
        String then = StoredSettings.then(task);
        // In a parent, a durable task is meant as a child.
        if ((then != null || task.isDurable()) && !Objects.equals(then, StoredSettings.then(caller))) {
            return false;
        }
        boolean isItselfOrOverload = KotlinFunctions.name(caller.method()).equals(KotlinFunctions.name(task.method()));
        return isItselfOrOverload
                ? !task.isDurable() || caller.isDurableOrScheduled()
                : !task.isDurable() && !task.hasLimit() && task.keyParameter() == BalanceSettings.NO_KEY;
    }

    /** Recognizes a node that initializes itself with its {@code ALL} task, and code that Spring starts only on the task's master. */
    private boolean meetsRequirement(Executable entry, TaskMethod task) {
        if (task.isDurable()
                || task.hasLimit()
                || StoredSettings.then(task) != null
                || !Placement.requires(task).isEmpty()) {
            return false;
        }
        MergedAnnotations annotations = MergedAnnotations.from(entry);
        if (task.declaredRole() == Role.ALL) {
            return entry instanceof Constructor
                    || annotations.isPresent("jakarta.annotation.PostConstruct")
                    || isImplementationOf(InitializingBean.class, "afterPropertiesSet", entry);
        }
        return task.declaredRole() == Role.MASTER
                && masterOnly != null
                && task.resolve(masterOnly.group())
                        .equals(task.resolve(task.annotation().group()))
                && (isImplementationOf(Lifecycle.class, "start", entry)
                        || isImplementationOf(Lifecycle.class, "stop", entry)
                        || annotations.stream()
                                .anyMatch(each -> each.getType().getSimpleName().matches("Schedule[ds]|.*Listener")));
    }

    private boolean isImplementationOf(Class<?> type, String name, Executable entry) {
        return type.isAssignableFrom(beanClass) && entry.getName().equals(name);
    }

    /** Returns the method that the call reaches, or null if that is a method of the JDK or of another class. */
    private @Nullable Executable target(MethodCalls.Call call) {
        Executable declared = calls.keySet().stream()
                .map(Executable::getDeclaringClass)
                .filter(type -> Type.getInternalName(type).equals(call.owner()))
                .findFirst()
                .map(owner -> find(owner, call.signature()))
                .orElse(null);
        return isFixed(call, declared) ? declared : find(beanClass, call.signature());
    }

    /** Returns whether no override can receive the call of this method. */
    private static boolean isFixed(MethodCalls.Call call, @Nullable Executable method) {
        return !call.isVirtual() || (method != null && Modifier.isPrivate(method.getModifiers()));
    }

    /** Returns the implementation that the type declares or inherits. */
    private @Nullable Executable find(Class<?> type, String signature) {
        return calls.keySet().stream()
                .filter(member -> member.getDeclaringClass().isAssignableFrom(type)
                        && !Modifier.isAbstract(member.getModifiers())
                        && signature.startsWith(member instanceof Method ? member.getName() : "<init>")
                        && signature(member).equals(signature))
                .findFirst()
                .orElse(null);
    }

    private static String signature(Executable member) {
        return member instanceof Method method
                ? method.getName() + Type.getMethodDescriptor(method)
                : "<init>" + Type.getConstructorDescriptor((Constructor<?>) member);
    }

    /** Returns the signatures by which a task is called. A generic supertype uses that of a bridge method. */
    static List<String> signaturesOf(Method task, Class<?> beanClass) {
        return Arrays.stream(beanClass.getMethods())
                .filter(method -> method.getName().equals(task.getName())
                        && AopUtils.getMostSpecificMethod(method, beanClass).equals(task))
                .map(CallsOnThis::signature)
                .toList();
    }

    /** Returns the class, its superclasses and then its interfaces, without those of the JDK. */
    static Set<Class<?>> hierarchy(Class<?> beanClass) {
        Set<Class<?>> types = new LinkedHashSet<>();
        for (Class<?> type = beanClass; type != null; type = type.getSuperclass()) {
            types.add(type);
        }
        types.addAll(ClassUtils.getAllInterfacesForClassAsSet(beanClass));
        // For example, Consumer.andThen calls accept on 'this', which the application cannot change.
        types.removeIf(type -> type.getClassLoader() == null);
        return types;
    }
}

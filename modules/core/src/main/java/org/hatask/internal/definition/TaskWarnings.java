package org.hatask.internal.definition;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.Type;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/** Warns at startup about code that is valid, but rarely does what its author expects. */
public final class TaskWarnings {

    private static final Logger log = LoggerFactory.getLogger(TaskWarnings.class);

    /** Ends the search in a type that contains itself, such as {@code JsonNode}. */
    private static final int MAX_NESTING = 4;

    private TaskWarnings() {}

    /** Logs the warnings for the tasks of one bean. */
    public static void check(Class<?> beanClass, Collection<TaskDefinition> tasks) {
        tasks.stream().filter(TaskDefinition::isDurable).forEach(TaskWarnings::warnOfEntities);
        try {
            warnOfCallsOnThis(ClassUtils.getUserClass(beanClass), tasks);
        } catch (IOException | RuntimeException | LinkageError e) {
            log.debug("Cannot read {}, so calls of its tasks on 'this' are not reported", beanClass, e);
        }
    }

    private static void warnOfEntities(TaskDefinition task) {
        for (int i = 0; i < task.parameterTypes().size(); i++) {
            if (holdsEntity(ResolvableType.forType(task.parameterTypes().get(i)), 0)) {
                log.warn(
                        "Durable task {} takes a JPA entity in its parameter '{}'. The task gets a copy from the time of"
                                + " the submission, and saving that copy overwrites later changes. Pass the id, and load"
                                + " the entity in the task.",
                        task,
                        task.method().getParameters()[i].getName());
            }
        }
    }

    private static boolean holdsEntity(ResolvableType type, int depth) {
        if (type.resolve() == null || depth > MAX_NESTING) {
            return false;
        }
        Stream<ResolvableType> elements = Stream.of(Iterable.class, Map.class, Optional.class)
                .flatMap(container -> Arrays.stream(type.as(container).getGenerics()));
        return MergedAnnotations.from(type.toClass()).isPresent("jakarta.persistence.Entity")
                || holdsEntity(type.getComponentType(), depth + 1)
                || elements.anyMatch(element -> holdsEntity(element, depth + 1));
    }

    private static void warnOfCallsOnThis(Class<?> beanClass, Collection<TaskDefinition> tasks) throws IOException {
        // A generic supertype calls a task by the signature of its bridge method.
        Map<String, TaskDefinition> bySignature = new HashMap<>();
        for (Method method : beanClass.getMethods()) {
            Method target = AopUtils.getMostSpecificMethod(method, beanClass);
            tasks.stream()
                    .filter(task -> task.method().equals(target))
                    .forEach(task -> bySignature.put(method.getName() + Type.getMethodDescriptor(method), task));
        }
        Set<Class<?>> types = new LinkedHashSet<>(ClassUtils.getAllInterfacesForClassAsSet(beanClass));
        for (Class<?> type = beanClass; type != null; type = type.getSuperclass()) {
            types.add(type);
        }
        // For example, Consumer.andThen calls accept on 'this', which the application cannot change.
        types.removeIf(type -> type.getClassLoader() == null);
        for (Class<?> type : types) {
            for (CallsOnThis.Call call : CallsOnThis.in(type)) {
                TaskDefinition task = bySignature.get(call.signature());
                if (task != null) {
                    log.warn(
                            "{}() calls {}() on 'this', which bypasses @HaTask. Task {} then runs as an ordinary method on"
                                    + " the caller's node and thread, and is neither stored nor retried. Move the task to"
                                    + " another bean, or inject the bean into itself with @Lazy and call the task on that field.",
                            call.caller(),
                            task.method().getName(),
                            task);
                }
            }
        }
    }
}

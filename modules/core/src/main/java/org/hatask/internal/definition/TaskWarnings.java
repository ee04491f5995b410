package org.hatask.internal.definition;

import java.io.File;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.internal.codec.StateFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.Type;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Warns at startup about code that is valid, but rarely does what its author expects. Used by one thread. */
public final class TaskWarnings {

    private static final Logger log = LoggerFactory.getLogger(TaskWarnings.class);

    private static final String SCHEDULER_LOCK = "net.javacrumbs.shedlock.spring.annotation.SchedulerLock";

    private final StateFormat format = new StateFormat(Integer.MAX_VALUE, List.of());
    private final Set<Method> taskMethods = new HashSet<>();

    /** The tasks that every node forwards to a master, by the owner and the signature of each possible call. */
    private final Map<String, TaskDefinition> masterTasks = new HashMap<>();

    /** Logs the warnings for the tasks of one bean. */
    public void check(Class<?> beanClass, Collection<TaskDefinition> tasks) {
        tasks.stream().filter(TaskDefinition::isDurable).forEach(this::warnOfEntities);
        tasks.forEach(this::warnOfFiles);
        tasks.forEach(task -> taskMethods.add(task.signature().method()));
        tasks.forEach(task -> collectIfMasterTask(ClassUtils.getUserClass(beanClass), task));
    }

    private void collectIfMasterTask(Class<?> beanClass, TaskDefinition task) {
        if (task.placement().role() == Role.MASTER && task.placement().offRole() == OffRole.FORWARD) {
            for (String signature : CallsOnThis.signaturesOf(task.signature().method(), beanClass)) {
                CallsOnThis.hierarchy(beanClass)
                        .forEach(type -> masterTasks.put(Type.getInternalName(type) + "." + signature, task));
            }
        }
    }

    /** Logs the warnings for the schedules of a bean that runs on every node. Call {@link #check} for all tasks first. */
    public void checkSchedules(Class<?> beanClass) {
        if (masterTasks.isEmpty()) {
            return;
        }
        try {
            for (Method method : ReflectionUtils.getUniqueDeclaredMethods(
                    ClassUtils.getUserClass(beanClass), ReflectionUtils.USER_DECLARED_METHODS)) {
                if (isPlainSchedule(method)) {
                    warnOfMasterCalls(method);
                }
            }
        } catch (RuntimeException | LinkageError e) {
            log.debug("Cannot read {}, so its scheduled calls of tasks are not reported", beanClass, e);
        }
    }

    private boolean isPlainSchedule(Method method) {
        MergedAnnotations annotations = MergedAnnotations.from(method);
        return annotations.isPresent(Scheduled.class)
                && !annotations.isPresent(SCHEDULER_LOCK)
                && !taskMethods.contains(method);
    }

    private void warnOfMasterCalls(Method schedule) {
        for (MethodCalls.Call call : MethodCalls.in(schedule.getDeclaringClass())) {
            TaskDefinition task = masterTasks.get(call.owner() + "." + call.signature());
            if (task != null && !call.onThis() && call.caller().equals(schedule.getName())) {
                log.warn(
                        "{}() has @Scheduled without @HaTask, and calls the MASTER task {}. Every node runs this schedule,"
                                + " so the master runs the task once for each node. Add @HaTask to the scheduled method.",
                        ClassUtils.getQualifiedMethodName(schedule),
                        task);
            }
        }
    }

    private void warnOfEntities(TaskDefinition task) {
        for (int i = 0; i < task.signature().parameterTypes().size(); i++) {
            if (format.declaredClasses(task.signature().parameterTypes().get(i)).stream()
                    .anyMatch(TaskWarnings::isEntity)) {
                log.warn(
                        "Durable task {} takes a JPA entity in its parameter '{}'. The task gets a copy from the time of"
                                + " the submission, which can lack generated values, and saving that copy overwrites later"
                                + " changes. Pass the id, and load the entity in the task.",
                        task,
                        task.signature().method().getParameters()[i].getName());
            }
        }
    }

    private void warnOfFiles(TaskDefinition task) {
        Signature signature = task.signature();
        for (int i = 0; i < signature.parameterTypes().size(); i++) {
            String name = signature.method().getParameters()[i].getName();
            warnOfFile(
                    task, "parameter '" + name + "'", signature.parameterTypes().get(i));
        }
        warnOfFile(task, "result", signature.resultType());
    }

    private void warnOfFile(TaskDefinition task, String place, java.lang.reflect.Type type) {
        if (type != void.class
                && type != Void.class
                && format.declaredClasses(type).stream()
                        .anyMatch(declared ->
                                Path.class.isAssignableFrom(declared) || File.class.isAssignableFrom(declared))) {
            log.warn(
                    "Task {} has a Path or File in its {}. Only the name is copied, so the file is missing on a node with"
                            + " another disk. Put the file into storage that all nodes share, and pass its name there as a String.",
                    task,
                    place);
        }
    }

    private static boolean isEntity(Class<?> type) {
        return MergedAnnotations.from(type).isPresent("jakarta.persistence.Entity");
    }
}

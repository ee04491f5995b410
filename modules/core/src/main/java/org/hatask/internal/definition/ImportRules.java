package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.List;
import org.hatask.OffRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that a client and the executing application, which share only an interface, mean the same by a task. */
record ImportRules(TaskMethod task) {

    private static final Logger log = LoggerFactory.getLogger(ImportRules.class);

    /** Refuses an imported task that a client cannot call correctly. */
    void checkImport(RetrySettings retry) {
        refuseIf(
                !task.hasDeclaredName(),
                "has no task name, and the default name depends on a bean of the executing application.",
                "Set @HaTask(name = \"…\") on the method, or on the interface if that has the annotation. If tasks are"
                        + " already stored, use their name, which is <beanName>.<methodName>.");
        refuseIf(
                task.scheduled(),
                "has @Scheduled, but only the executing application declares schedules.",
                "Move @Scheduled to the implementing method.");
        refuseIf(
                !task.declaredGroup().isEmpty(),
                "has a group, but a client does not know the partitions of the executing application's groups.",
                "Import a task without a group, and let that task call this one.");
        refuseIf(
                requireNonNullElse(task.override().offRole(), task.annotation().offRole()) != OffRole.FORWARD,
                "has an offRole that keeps a call on the calling node, but a client executes no tasks.",
                "Remove offRole, or move the method to an interface that is not imported.");
        refuseIf(
                (task.annotation().limit().ordered()
                                || task.annotation().limit().perKey())
                        && task.keyParameter() == BalanceSettings.NO_KEY,
                "has a limit that needs a key, but no key parameter. A client stores the key with each task.",
                "Annotate the key parameter of the interface with @TaskKey.");
        refuseIf(
                retry.isDefault(),
                "is durable and has no retry. A client stores the number of attempts with each task, and does not know"
                        + " ha.durable.retry of the executing application.",
                "Set retry, such as @Retry(maxAttempts = 5), or @Retry(maxAttempts = 1) for no retries. For a task that"
                        + " must never start twice, set onNodeLoss = FAIL.");
    }

    /**
     * Compares the task with its declaration in an interface. Any application may import that interface, so these rules also apply while
     * none does.
     */
    void checkImplementationOf(TaskMethod declared) {
        boolean isSameTask = declared.name().equals(task.name());
        if (isSameTask) {
            refuseMovedParameters(declared);
            if (declared.keyParameter() != task.keyParameter()) {
                log.warn(
                        "{} has another @TaskKey than the interface {}. The tasks of an application that imports the"
                                + " interface would not have this key. Move @TaskKey to the interface",
                        task.where(),
                        declared.beanClass().getName());
            }
        }
        // Another name is deliberate if the annotation states it, as for two beans with one interface.
        if (isSameTask ? declared.isDurable() != task.isDurable() : !task.hasDeclaredName()) {
            log.warn(
                    "{} has a @HaTask that replaces the one in {}, including its {}. The calls of task '{}' from an"
                            + " application that imports the interface would not run as declared. Repeat the"
                            + " interface's attributes, or remove the annotation and use the properties under ha.tasks",
                    task.where(),
                    declared.beanClass().getName(),
                    isSameTask ? "delivery" : "name",
                    declared.name());
        }
    }

    private void refuseMovedParameters(TaskMethod declared) {
        List<String> own = parameterNames(task.method());
        List<String> sent = parameterNames(declared.method());
        for (String name : own) {
            if (sent.contains(name) && sent.indexOf(name) != own.indexOf(name)) {
                throw task.invalid(
                        "has the parameter '" + name + "' at another position than the interface "
                                + declared.beanClass().getName() + ": " + own + " instead of " + sent
                                + ". Arguments are matched by name, so those of an application that imports the"
                                + " interface would reach the wrong parameters.",
                        "Use the same names in the same order. If tasks are already stored, give the implementation's"
                                + " parameters new names that the interface does not use, so that all arguments are"
                                + " matched by position.");
            }
        }
    }

    /** Returns no names for a class that was compiled without them. Its arguments are matched by position. */
    private static List<String> parameterNames(Method method) {
        return Arrays.stream(method.getParameters())
                .filter(Parameter::isNamePresent)
                .map(Parameter::getName)
                .toList();
    }

    private void refuseIf(boolean conflicts, String problem, String remedy) {
        if (conflicts) {
            throw task.invalid(problem, remedy);
        }
    }
}

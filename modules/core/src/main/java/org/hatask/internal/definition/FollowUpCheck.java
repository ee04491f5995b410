package org.hatask.internal.definition;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchResult;
import org.hatask.FailedTask;
import org.hatask.Role;
import org.jspecify.annotations.Nullable;

/** Validates the <em>follow-up tasks</em>, which {@code then}, {@code onFailure} and {@code ha.durable.on-failure} name. */
record FollowUpCheck(TaskRegistry tasks) {

    /** @throws InvalidTaskException for the first mistake */
    void check(@Nullable String defaultHandler) {
        if (defaultHandler != null) {
            String source = "ha.durable.on-failure names the task '" + defaultHandler + "'";
            if (requireHandler(source, defaultHandler).stored().then() != null) {
                throw new InvalidTaskException(
                        source
                                + ", which has then. A failure of its then task would start the handler again, in a loop.",
                        "Remove then from the default handler.");
            }
        }
        for (TaskDefinition task : tasks.all()) {
            if (task.placement().role() == Role.ALL
                    && (task.stored().then() != null || task.stored().onFailure() != null)) {
                throw new InvalidTaskException(
                        "Task '" + task + "' has the role ALL and "
                                + (task.stored().then() != null ? "then" : "onFailure")
                                + ", but a call that runs on every node has no single outcome.",
                        "Move the attribute to a durable task that calls this task, or choose another role.");
            }
            if (task.stored().then() != null) {
                checkThen(
                        "Task '" + task + "' has then = '" + task.stored().then() + "'",
                        task.stored().then());
            }
            if (task.stored().onFailure() != null) {
                String source =
                        "Task '" + task + "' has onFailure = '" + task.stored().onFailure() + "'";
                if (!task.isDurable() && !task.schedule().isDeclared()) {
                    throw new InvalidTaskException(
                            source
                                    + ", but is neither durable nor scheduled. The caller of a direct task gets the exception.",
                            "Set delivery = DURABLE, or remove onFailure and catch the exception in the caller.");
                }
                requireHandler(source, task.stored().onFailure());
            }
        }
        Set<TaskDefinition> checked = new HashSet<>();
        tasks.all().forEach(task -> requireNoCycle(task, new ArrayList<>(), checked));
    }

    private void checkThen(String source, String name) {
        TaskDefinition target = requireDurable(source, name);
        List<Type> parameters = target.signature().parameterTypes();
        if (!parameters.isEmpty() && !parameters.equals(List.of(BatchResult.class))) {
            throw wrongSignature(source, target, "Give the method one parameter of type BatchResult, or none.");
        }
    }

    private TaskDefinition requireHandler(String source, String name) {
        TaskDefinition target = requireDurable(source, name);
        if (!target.signature().parameterTypes().equals(List.of(FailedTask.class))
                || target.signature().resultType() != void.class) {
            throw wrongSignature(
                    source, target, "Give the method one parameter of type FailedTask, and let it return void.");
        }
        return target;
    }

    private TaskDefinition requireDurable(String source, String name) {
        TaskDefinition target = tasks.find(name)
                .orElseThrow(() -> new InvalidTaskException(
                        source + ", but this application has no task of that name.",
                        "Correct the name, or add the task. The default name of a task is <beanName>.<methodName>. The durable tasks are "
                                + tasks.all().stream()
                                        .filter(TaskDefinition::isDurable)
                                        .toList() + "."));
        if (!target.isDurable()) {
            throw new InvalidTaskException(
                    source + ", but that task is not durable, so it would be lost with its node.",
                    "Set delivery = DURABLE on task '" + target + "'.");
        }
        if (target.flow().isKeyed()) {
            throw new InvalidTaskException(
                    source + ", but that task has a @TaskKey, and HA Task submits it without a key.",
                    "Remove @TaskKey from task '" + target + "'.");
        }
        return target;
    }

    private static InvalidTaskException wrongSignature(String source, TaskDefinition target, String remedy) {
        return new InvalidTaskException(
                source + ", but that task has the signature "
                        + target.signature().text() + ".",
                remedy);
    }

    private void requireNoCycle(TaskDefinition task, List<TaskDefinition> path, Set<TaskDefinition> checked) {
        int start = path.indexOf(task);
        path.add(task);
        if (start >= 0) {
            throw new InvalidTaskException(
                    "The attributes then and onFailure form a cycle, so these tasks could run forever: "
                            + path.stream()
                                    .skip(start)
                                    .map(TaskDefinition::name)
                                    .collect(Collectors.joining(" -> ")) + ".",
                    "Remove one of the attributes. To repeat work, use retry or a schedule.");
        }
        if (checked.add(task)) {
            Stream.of(task.stored().then(), task.stored().onFailure())
                    .filter(Objects::nonNull)
                    .forEach(name -> requireNoCycle(tasks.find(name).orElseThrow(), path, checked));
        }
        path.remove(path.size() - 1);
    }
}

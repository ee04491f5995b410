package org.hatask.internal.execute;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefaults;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.definition.TaskOverride;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.StringValueResolver;

/** Builds task definitions for tests from annotated methods, as an application does. */
public final class Tasks {

    /** The default values of the properties. */
    public static final TaskDefaults DEFAULTS =
            new TaskDefaults(Duration.ofMinutes(10), null, TaskOverride.RetryOverride.NONE);

    /** A codec with the default message size. It keeps a format for each task name, so its users need distinct method names. */
    public static final TaskCodec CODEC = new TaskCodec(16 * 1024 * 1024, List.of(), value -> false, List.of());

    private Tasks() {}

    /** Returns the task of the only method with this name in the class. */
    public static TaskDefinition of(Class<?> beanClass, String methodName) {
        return of(beanClass, methodName, text -> text);
    }

    /** Returns a task whose {@code @Scheduled} has placeholders. */
    public static TaskDefinition of(Class<?> beanClass, String methodName, StringValueResolver expressions) {
        return of("bean", beanClass, methodName, expressions);
    }

    /** Returns a task of the bean with this name, so that one method can stand for many tasks. */
    public static TaskDefinition ofBean(String beanName, Class<?> beanClass, String methodName) {
        return of(beanName, beanClass, methodName, text -> text);
    }

    public static TaskDefinitionFactory factory(UnaryOperator<Role> roles) {
        return new TaskDefinitionFactory(text -> text, DEFAULTS, roles, any -> null, Balance.ROUND_ROBIN, Map.of());
    }

    private static TaskDefinition of(
            String beanName, Class<?> beanClass, String methodName, StringValueResolver expressions) {
        Map<Method, TaskDefinition> tasks = factory(role -> role).definitions(beanName, beanClass, expressions);
        return tasks.entrySet().stream()
                .filter(entry -> entry.getKey().getName().equals(methodName))
                .findFirst()
                .orElseThrow()
                .getValue();
    }

    static class Unstorable {
        @Scheduled(cron = "${cron}")
        @HaTask(name = "unstorable")
        public void run() {}
    }

    /** Returns a task whose schedule causes an exception in each round. A real node refuses this task at startup. */
    public static TaskDefinition withUnstorableSchedule() {
        return of(Unstorable.class, "run", text -> text.replace("${cron}", "0,".repeat(500) + "0 * * * * *"));
    }

    /** Returns a first attempt of a direct call, for a test in which the deadline does not matter. */
    public static Attempt call(TaskDefinition task, String taskId) {
        return new Attempt(task, taskId, 1, 0, 0, "n1");
    }

    /** Returns a first attempt of the task whose deadline is {@code time} from now. */
    public static Attempt attempt(TaskDefinition task, Duration time) {
        return new Attempt(task, "t1", 1, 0, System.nanoTime() + time.toNanos(), "n1");
    }
}

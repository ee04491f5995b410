package org.hatask.internal.autoconfigure.properties;

import java.util.Arrays;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskOverride;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Rejects properties below {@code ha.tasks} that would have no effect. Spring Boot silently ignores properties that
 * cannot be bound.
 */
final class TaskPropertyCheck {

    private static final ConfigurationPropertyName TASKS = ConfigurationPropertyName.of("ha.tasks");
    private static final int TASK_NAME_INDEX = TASKS.getNumberOfElements();

    private static final Set<String> ATTRIBUTES = Arrays.stream(TaskOverride.class.getRecordComponents())
            .map(component -> component.getName().toLowerCase(Locale.ROOT))
            .collect(Collectors.toSet());

    private TaskPropertyCheck() {}

    /**
     * Checks all property sources except the environment variables, which may belong to other programs.
     *
     * @param tasks the names of all tasks
     * @throws InvalidTaskException for the first invalid property
     */
    static void check(Environment environment, Collection<String> tasks) {
        ConfigurationPropertySources.get(environment).forEach(source -> {
            if (source instanceof IterableConfigurationPropertySource iterable && !Variable.isEnvironment(source)) {
                iterable.stream().filter(TASKS::isAncestorOf).forEach(property -> check(property, tasks));
            }
        });
    }

    private static void check(ConfigurationPropertyName property, Collection<String> tasks) {
        int elementCount = property.getNumberOfElements();
        if (elementCount > TASK_NAME_INDEX + 1
                && ATTRIBUTES.contains(property.getElement(TASK_NAME_INDEX + 1, Form.UNIFORM))) {
            PropertyNameCheck.check(property, TASK_NAME_INDEX + 1, TaskOverride.class);
            return;
        }
        // The property is invalid, and the rest only selects the message. A common cause is a task name with dots:
        // without brackets, each dot starts a new element.
        StringBuilder name = new StringBuilder(property.getElement(TASK_NAME_INDEX, Form.UNIFORM));
        for (int i = TASK_NAME_INDEX + 1; i < elementCount; i++) {
            name.append('.').append(property.getElement(i, Form.UNIFORM));
            for (String task : tasks) {
                if (uniform(task).contentEquals(name)) {
                    throw new InvalidTaskException(
                            "The property " + property + " has no effect: the name of task '" + task + "' has dots.",
                            "Write the name in brackets: ha.tasks.\"[" + task + "]\"."
                                    + (i + 1 < elementCount ? property.subName(i + 1) : "…"));
                }
            }
        }
        throw new InvalidTaskException(
                "The property " + property + " has no effect: it names no setting of a task.",
                "Write ha.tasks.\"[name of the task]\".setting, with one of the settings "
                        + PropertyNameCheck.names(TaskOverride.class) + ".");
    }

    private static String uniform(String task) {
        return task.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9.]", "");
    }
}

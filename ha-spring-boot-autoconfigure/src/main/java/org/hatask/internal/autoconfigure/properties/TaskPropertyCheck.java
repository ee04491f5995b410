package org.hatask.internal.autoconfigure.properties;

import java.util.Arrays;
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
     * @throws InvalidTaskException for the first invalid property
     */
    static void check(Environment environment) {
        ConfigurationPropertySources.get(environment).forEach(source -> {
            if (source instanceof IterableConfigurationPropertySource iterable && !Variable.isEnvironment(source)) {
                iterable.stream().filter(TASKS::isAncestorOf).forEach(TaskPropertyCheck::check);
            }
        });
    }

    private static void check(ConfigurationPropertyName property) {
        if (property.getNumberOfElements() > TASK_NAME_INDEX + 1
                && ATTRIBUTES.contains(property.getElement(TASK_NAME_INDEX + 1, Form.UNIFORM))) {
            PropertyNameCheck.check(property, TASK_NAME_INDEX + 1, TaskOverride.class);
            return;
        }
        throw new InvalidTaskException(
                "The property " + property + " has no effect: it names no setting of a task.",
                "Write ha.tasks.\"[name of the task]\".setting, with one of the settings "
                        + PropertyNameCheck.names(TaskOverride.class) + ". A name with dots needs the brackets.");
    }
}

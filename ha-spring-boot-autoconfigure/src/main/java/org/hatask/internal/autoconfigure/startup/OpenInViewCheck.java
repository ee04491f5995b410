package org.hatask.internal.autoconfigure.startup;

import java.util.function.Supplier;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.definition.TaskRegistry;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.core.env.Environment;

/**
 * Fails the startup if an application with tasks has {@code open-in-view} only by Spring Boot's default. A web request
 * keeps its entities while a task changes the same rows in a session of its own, and can then undo these changes.
 */
public record OpenInViewCheck(ListableBeanFactory beans, Environment environment, Supplier<TaskRegistry> tasks)
        implements SmartInitializingSingleton {

    private static final String PROPERTY = "spring.jpa.open-in-view";

    /** Registers Spring Boot's interceptor. This bean is missing if the application declares an interceptor or a filter of its own. */
    private static final String BOOT_BEAN = "openEntityManagerInViewInterceptorConfigurer";

    @Override
    public void afterSingletonsInstantiated() {
        if (beans.containsBeanDefinition(BOOT_BEAN)
                && !environment.containsProperty(PROPERTY)
                && !tasks.get().all().isEmpty()) {
            throw new ConfigurationException(
                    "The property " + PROPERTY + " is not set, and the application has tasks. By default, a web request"
                            + " keeps the entities that it has loaded. If a task changes such an entity, and the request"
                            + " then saves it, the request silently undoes the task's changes.",
                    "Set " + PROPERTY + "=false, also in the tests if they have their own application.properties."
                            + " This ends lazy loading in views and controllers. With " + PROPERTY + "=true the"
                            + " application starts too, but a request holds a connection while it waits for a task."
                            + " With either value, reload an entity after a task has changed it, or give the entity a"
                            + " @Version attribute.");
        }
    }
}

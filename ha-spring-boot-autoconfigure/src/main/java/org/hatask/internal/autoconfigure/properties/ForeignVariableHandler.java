package org.hatask.internal.autoconfigure.properties;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.convert.ConverterNotFoundException;

/**
 * Ignores an environment variable that names a whole section of the properties, such as {@code HA_NODE}. Spring Boot would stop the startup,
 * because it cannot convert the text. Platforms set such variables: Kubernetes sets {@code HA_TASKS_PORT} for a service named ha-tasks.
 */
public final class ForeignVariableHandler extends AbstractBindHandler {

    public ForeignVariableHandler(BindHandler parent) {
        super(parent);
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        if (error instanceof ConverterNotFoundException && Variable.HA.isAncestorOf(name)) {
            for (ConfigurationPropertySource source : context.getSources()) {
                if (Variable.isEnvironment(source) && source.getConfigurationProperty(name) != null) {
                    return null;
                }
            }
        }
        return super.onFailure(name, target, context, error);
    }
}

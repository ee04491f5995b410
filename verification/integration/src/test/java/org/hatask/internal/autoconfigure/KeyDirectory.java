package org.hatask.internal.autoconfigure;

import java.nio.file.Path;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Moves the generated key of a node out of the home directory. */
public record KeyDirectory(Path directory) implements BeanPostProcessor {

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof CoordinationEndpoint endpoint
                ? new CoordinationEndpoint(
                        endpoint.address(), endpoint.isOnThisMachine(), endpoint.isUnauthenticated(), directory)
                : bean;
    }
}

package org.hatask.internal.autoconfigure.startup;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.health.NodeBreakers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;

/** Warns about properties of the failure detection that the application's own Resilience4j configuration replaces. */
public final class BreakerConfigWarning {

    private static final Logger log = LoggerFactory.getLogger(BreakerConfigWarning.class);

    private BreakerConfigWarning() {}

    /** Must be called before {@link NodeBreakers} registers its own configuration under the same name. */
    public static void logIfPropertiesAreReplaced(ApplicationContext context) {
        CircuitBreakerRegistry registry =
                context.getBeanProvider(CircuitBreakerRegistry.class).getIfUnique();
        if (registry == null
                || registry.getConfiguration(NodeBreakers.SHARED_CONFIG_NAME).isEmpty()) {
            return;
        }
        List<String> replaced = Stream.of("window", "minimum-calls", "bad-rate", "quarantine")
                .map(name -> "ha.failure-detection." + name)
                .filter(context.getEnvironment()::containsProperty)
                .toList();
        if (!replaced.isEmpty()) {
            log.warn(
                    "The configuration resilience4j.circuitbreaker.configs.ha-task replaces {}, so these properties have"
                            + " no effect. Remove either the properties or that configuration",
                    replaced);
        }
    }
}

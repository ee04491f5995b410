package org.hatask.internal.autoconfigure.startup;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.Order;

/**
 * Gives the remedy if the application injects a registry of Resilience4j that {@link LibraryConfigurationFilter} has skipped. Runs before
 * Spring Boot's analyzer, which would advise defining the bean.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class MissingRegistryFailureAnalyzer extends AbstractFailureAnalyzer<NoSuchBeanDefinitionException> {

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, NoSuchBeanDefinitionException cause) {
        ResolvableType missing = cause.getResolvableType();
        String type = missing == null ? "" : missing.toClass().getName();
        if (!type.startsWith(UnusedResilience4j.PACKAGE)
                || !type.endsWith("Registry")
                || cause.getNumberOfBeansFound() > 0
                || LibraryConfigurationFilter.isResilience4jDeclared()) {
            return null;
        }
        return new FailureAnalysis(
                "The application needs a bean of the type " + type
                        + ", but HA Task's starter includes Resilience4j only for the circuit breakers of nodes.",
                UnusedResilience4j.remedy(),
                cause);
    }
}

package org.hatask.support.jdbc;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Starts the servers of {@link NeedsDatabase} when the first test asks for them. */
final class SharedServers implements ExecutionCondition, ParameterResolver {

    private static final Namespace NAMESPACE = Namespace.create(SharedServers.class);

    /** Closed by JUnit after the last test. */
    private record Running(DatabaseServer server) implements CloseableResource {
        @Override
        public void close() throws Exception {
            server.close();
        }
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), NeedsDatabase.class)
                .map(NeedsDatabase::value)
                .filter(kind -> !kind.isExpected())
                .map(kind -> ConditionEvaluationResult.disabled(kind.missingMessage()))
                .orElse(ConditionEvaluationResult.enabled("The database server is installed"));
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == DatabaseServer.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        DatabaseKind kind = AnnotationSupport.findAnnotation(context.getRequiredTestClass(), NeedsDatabase.class)
                .orElseThrow()
                .value();
        return context.getRoot()
                .getStore(NAMESPACE)
                .getOrComputeIfAbsent(kind, SharedServers::start, Running.class)
                .server();
    }

    private static Running start(DatabaseKind kind) {
        try {
            return new Running(DatabaseServer.of(kind));
        } catch (Exception e) {
            throw new IllegalStateException(kind + " cannot be started: " + e.getMessage(), e);
        }
    }
}

package org.hatask.test;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Injects the {@link HaTestCluster}, and closes it at the end of the test or test class for which it was created. */
final class HaClusterExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private static final Namespace NAMESPACE = Namespace.create(HaClusterExtension.class);

    private static Store store(ExtensionContext context) {
        return context.getStore(NAMESPACE);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == HaTestCluster.class;
    }

    /** Reuses the cluster of the test class if there is one, because JUnit's store also searches the parent contexts. */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        HaTestCluster existing = store(context).get(HaTestCluster.class, HaTestCluster.class);
        if (existing != null) {
            return existing;
        }
        HaTestCluster cluster = new HaTestCluster(context.getRequiredTestClass());
        store(context).put(HaTestCluster.class, cluster);
        cluster.start();
        return cluster;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        for (Object test : context.getRequiredTestInstances().getAllInstances()) {
            UnsupportedAnnotations.reject(test.getClass(), context.getRequiredTestMethod());
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        close(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        close(context);
    }

    private static void close(ExtensionContext context) {
        HaTestCluster ownCluster = store(context).remove(HaTestCluster.class, HaTestCluster.class);
        if (ownCluster != null) {
            ownCluster.close();
        }
    }
}

package org.hatask.test;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Gives tests their cluster, and ends it with what it was made for: a test, or all tests of a class. */
final class HaClusterExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private static final Namespace NAMESPACE = Namespace.create(HaClusterExtension.class);

    private static Store store(ExtensionContext context) {
        return context.getStore(NAMESPACE);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == HaTestCluster.class;
    }

    /** One that was made for the class is found from its tests. */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        HaTestCluster known = store(context).get(HaTestCluster.class, HaTestCluster.class);
        if (known != null) {
            return known;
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
        HaTestCluster own = store(context).remove(HaTestCluster.class, HaTestCluster.class);
        if (own != null) {
            own.close();
        }
    }
}

package org.hatask.benchmarks.durable;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.hatask.internal.durable.DurableStore;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Counts the claims of a node of HA Task in the {@link TaskLog}. The database cannot count them, because their statements vary. */
final class ClaimCounter implements BeanPostProcessor {

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof DurableStore store ? counting(store) : bean;
    }

    private static Object counting(DurableStore store) {
        return Proxy.newProxyInstance(
                DurableStore.class.getClassLoader(), new Class<?>[] {DurableStore.class}, (_, method, arguments) -> {
                    if (method.getName().equals("reserved")) {
                        return counting(store.reserved());
                    } else if (method.getName().equals("claim")) {
                        DurableProcess.log().recordClaim();
                    }
                    try {
                        return method.invoke(store, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}

package org.hatask.internal.intercept;

import java.lang.invoke.MethodHandles;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.TargetClassAware;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ReflectionUtils;

/**
 * Stands in for the implementation of an imported interface, behind the proxy with the {@link HaTaskInterceptor}. Only the calls of
 * methods that are no tasks get this far. Thread-safe.
 */
public final class ImportStub implements InvocationHandler {

    private final Class<?> type;
    private final ConfigurableBeanFactory beans;

    private ImportStub(Class<?> type, ConfigurableBeanFactory beans) {
        this.type = type;
        this.beans = beans;
    }

    /** Creates the bean for an interface. Spring calls this method, and so does the code from ahead-of-time processing. */
    public static <T> T create(Class<T> type, ConfigurableBeanFactory beans) {
        return type.cast(
                Proxy.newProxyInstance(beans.getBeanClassLoader(), interfacesOf(type), new ImportStub(type, beans)));
    }

    /**
     * Returns the interfaces of the stub. The stub reports the imported interface as its target class, because the methods of a proxy
     * class lack the parameter names that the expressions of method security use.
     */
    public static Class<?>[] interfacesOf(Class<?> type) {
        return new Class<?>[] {type, TargetClassAware.class};
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // A stub equals only itself.
    public @Nullable Object invoke(Object stub, Method method, @Nullable Object[] arguments) throws Throwable {
        String beanName = TaskDefinition.IMPORT_PREFIX + type.getName();
        Class<?> owner = method.getDeclaringClass();
        if (owner == TargetClassAware.class) {
            return type;
        } else if (ReflectionUtils.isEqualsMethod(method)) {
            return stub == arguments[0];
        } else if (ReflectionUtils.isHashCodeMethod(method)) {
            return System.identityHashCode(stub);
        } else if (ReflectionUtils.isToStringMethod(method)) {
            return beanName;
        } else if (method.isDefault()) {
            // With the finished bean as 'this', the method's calls of tasks are dispatched.
            return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
                    .unreflectSpecial(method, owner)
                    .bindTo(beans.getBean(beanName))
                    .invokeWithArguments(arguments);
        }
        throw new IllegalStateException("The method " + method.getName() + " of the imported interface "
                + type.getName() + " was not called, because only another application implements it."
                + " In a test, replace the bean with @MockitoBean instead of a spy.");
    }
}

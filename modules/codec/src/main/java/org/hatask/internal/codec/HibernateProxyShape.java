package org.hatask.internal.codec;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.springframework.util.ReflectionUtils;

/** Marks a lazy-loading Hibernate proxy. The writer serializes the entity behind the proxy instead of the proxy. */
final class HibernateProxyShape extends Shape {

    private static final String PROXY = "org.hibernate.proxy.HibernateProxy";

    private final Method initializer;

    private HibernateProxyShape(Class<?> type, Method initializer) {
        super(type.getName(), type);
        this.initializer = initializer;
    }

    static boolean isProxy(Class<?> type) {
        for (Class<?> each : type.getInterfaces()) {
            if (each.getName().equals(PROXY)) {
                return true;
            }
        }
        return false;
    }

    static HibernateProxyShape of(Class<?> type) throws ValueCodecException {
        Method initializer = ReflectionUtils.findMethod(type, "getHibernateLazyInitializer");
        if (initializer == null) {
            throw new ValueCodecException("is a proxy of an unsupported Hibernate version");
        }
        return new HibernateProxyShape(type, initializer);
    }

    /** Returns the entity behind the proxy. Hibernate loads the entity if the session is still open. */
    Object unwrap(Object proxy) throws ValueCodecException {
        try {
            Object lazy = call(initializer, proxy);
            return call(lazy.getClass().getMethod("getImplementation"), lazy);
        } catch (InvocationTargetException e) {
            throw AccessFailures.translate(e.getTargetException());
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException("is a proxy of an unsupported Hibernate version", e);
        }
    }

    private static Object call(Method method, Object target) throws ReflectiveOperationException {
        ReflectionUtils.makeAccessible(method);
        return method.invoke(target);
    }

    @Override
    void write(StateWriter out, Object value) {
        throw new IllegalStateException("A Hibernate proxy must be unwrapped before it is written");
    }

    @Override
    Object read(StateReader in, int number) {
        throw new IllegalStateException("A Hibernate proxy never occurs in serialized input");
    }
}

package org.hatask.internal.codec;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.util.ReflectionUtils;

/** Marks a lazy-loading Hibernate proxy. The writer serializes the entity behind the proxy instead of the proxy. */
final class HibernateProxyShape extends Shape {

    private static final String PROXY = "org.hibernate.proxy.HibernateProxy";

    HibernateProxyShape(Class<?> type) {
        super(type.getName(), type);
    }

    static boolean isProxy(Class<?> type) {
        return Arrays.stream(type.getInterfaces()).map(Class::getName).anyMatch(PROXY::equals);
    }

    /** Returns the entity behind the proxy. Hibernate loads the entity if the session is still open. */
    Object unwrap(Object proxy) throws ValueCodecException {
        try {
            return call(call(proxy, "getHibernateLazyInitializer"), "getImplementation");
        } catch (InvocationTargetException e) {
            throw AccessFailures.translate(e.getTargetException());
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException("is a proxy of an unsupported Hibernate version", e);
        }
    }

    private static Object call(Object target, String name) throws ReflectiveOperationException {
        Method method = target.getClass().getMethod(name);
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

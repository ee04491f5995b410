package org.hatask.internal.codec;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.springframework.util.ReflectionUtils;

/** An object that Hibernate loads when it is first used. What travels is the entity for which it stands. */
final class StandIn extends Shape {

    private static final String PROXY = "org.hibernate.proxy.HibernateProxy";

    private final Method initializer;

    private StandIn(Class<?> type, Method initializer) {
        super(type.getName(), type);
        this.initializer = initializer;
    }

    static boolean covers(Class<?> type) {
        for (Class<?> each : type.getInterfaces()) {
            if (each.getName().equals(PROXY)) {
                return true;
            }
        }
        return false;
    }

    static StandIn of(Class<?> type) throws NotPortableException {
        Method initializer = ReflectionUtils.findMethod(type, "getHibernateLazyInitializer");
        if (initializer == null) {
            throw new NotPortableException("is a proxy of an unknown version of Hibernate");
        }
        return new StandIn(type, initializer);
    }

    /** The entity itself, which is loaded if its session is open. */
    Object original(Object proxy) throws NotPortableException {
        try {
            Object lazy = call(initializer, proxy);
            return call(lazy.getClass().getMethod("getImplementation"), lazy);
        } catch (InvocationTargetException e) {
            throw Unreadable.because(e.getTargetException());
        } catch (ReflectiveOperationException e) {
            throw new NotPortableException("is a proxy of an unknown version of Hibernate", e);
        }
    }

    private static Object call(Method method, Object target) throws ReflectiveOperationException {
        ReflectionUtils.makeAccessible(method);
        return method.invoke(target);
    }

    @Override
    void write(StateWriter out, Object value) {
        throw new IllegalStateException("the original is written");
    }

    @Override
    Object read(StateReader in, int number) {
        throw new IllegalStateException("no proxy is read");
    }
}

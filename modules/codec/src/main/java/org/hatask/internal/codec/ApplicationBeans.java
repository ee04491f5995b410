package org.hatask.internal.codec;

import java.util.List;

/** Gives the codec access to the beans of the application. Implementations are thread-safe. */
public interface ApplicationBeans {

    /** Returns whether this instance is a bean, or the target of a bean that is a proxy. */
    boolean contains(Object object);

    /** Returns the beans of a type. Without an application context, there are none. */
    default <T> List<T> ofType(Class<T> type) {
        return List.of();
    }
}

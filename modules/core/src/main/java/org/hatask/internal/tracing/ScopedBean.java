package org.hatask.internal.tracing;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * A bean of the type {@link ScopedValue}, which is registered under its name.
 *
 * @param bean looks the bean up late, because the application's beans may depend on the engine
 */
public record ScopedBean(String key, Supplier<ScopedValue<@Nullable Object>> bean) implements RegisteredValue {

    /** Finds the beans without creating them. */
    @SuppressWarnings("unchecked")
    public static List<ScopedBean> findAll(ListableBeanFactory beans) {
        return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ScopedValue.class, true, false))
                .map(name -> new ScopedBean(
                        name, SingletonSupplier.of(() -> (ScopedValue<@Nullable Object>) beans.getBean(name))))
                .toList();
    }

    @Override
    public @Nullable Object read() {
        return bean.get().isBound() ? bean.get().get() : null;
    }
}

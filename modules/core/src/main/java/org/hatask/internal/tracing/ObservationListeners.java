package org.hatask.internal.tracing;

import io.micrometer.core.instrument.observation.MeterObservationHandler;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Optional;
import org.hatask.internal.attempt.TaskObserver;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Decides whether tasks need Micrometer observations, which serve tracing. The actuator creates meters from all
 * observations, even without tracing. HA Task has its own timers, so those meters are redundant and would make local
 * calls several times slower.
 */
public final class ObservationListeners {

    private static final String METER_HANDLER_CLASS =
            "io.micrometer.core.instrument.observation.MeterObservationHandler";
    /** The names of the customizer interface in Spring Boot 3 and 4. */
    private static final List<String> CUSTOMIZERS = List.of(
            "org.springframework.boot.actuate.autoconfigure.observation.ObservationRegistryCustomizer",
            "org.springframework.boot.micrometer.observation.autoconfigure.ObservationRegistryCustomizer");

    private ObservationListeners() {}

    /**
     * Returns the observer for tracing, if the application has a registry. The registry is looked up lazily, because
     * its customizers may depend on the engine.
     */
    public static Optional<TaskObserver> observer(ApplicationContext beans, String nodeId) {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ObservationRegistry.class, true, false).length
                        == 0
                ? Optional.empty()
                : Optional.of(new TaskObservations(SingletonSupplier.of(() -> registry(beans)), () -> nodeId, beans));
    }

    /** Returns the application's registry, or a no-op registry if observations would only create meters. */
    private static ObservationRegistry registry(ApplicationContext beans) {
        ClassLoader loader = beans.getClassLoader();
        boolean mayBeMetersOnly = ClassUtils.isPresent(METER_HANDLER_CLASS, loader) && !hasCustomizers(beans, loader);
        return mayBeMetersOnly && MeterHandlers.areTheOnlyHandlers(beans)
                ? ObservationRegistry.NOOP
                : beans.getBean(ObservationRegistry.class);
    }

    /** Returns whether customizers exist, which may add handlers that are not beans. */
    private static boolean hasCustomizers(ListableBeanFactory beans, @Nullable ClassLoader loader) {
        return CUSTOMIZERS.stream()
                .filter(name -> ClassUtils.isPresent(name, loader))
                .anyMatch(name -> beans.getBeanNamesForType(ClassUtils.resolveClassName(name, loader)).length > 0);
    }

    /** Inspects the handler beans. This class is loaded only if Micrometer's meter classes are on the class path. */
    private static final class MeterHandlers {

        static boolean areTheOnlyHandlers(ListableBeanFactory beans) {
            return beans.getBeanProvider(MeterObservationHandler.class).stream()
                            .findAny()
                            .isPresent()
                    && beans.getBeanProvider(ObservationHandler.class).stream()
                            .allMatch(MeterObservationHandler.class::isInstance);
        }
    }
}

package org.hatask.internal.tracing;

import io.micrometer.core.instrument.observation.MeterObservationHandler;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Optional;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.supervision.TraceContext;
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

    /** Shows a tracer for Micrometer. A bean of the type {@code Tracer} does not, because Spring Boot declares one that does nothing. */
    private static final String PROPAGATOR = "io.micrometer.tracing.propagation.Propagator";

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

    /**
     * Returns the application's registry, or a no-op registry if observations would only create meters. Adds {@link OpenTelemetrySpans}
     * if the application traces only with OpenTelemetry.
     */
    private static ObservationRegistry registry(ApplicationContext beans) {
        Optional<ObservationHandler<?>> spans = TraceContext.hasApi() && !hasBean(beans, PROPAGATOR)
                ? OpenTelemetrySpans.find(beans)
                : Optional.empty();
        if (spans.isPresent()) {
            ObservationRegistry registry = beans.getBean(ObservationRegistry.class);
            registry.observationConfig().observationHandler(spans.get());
            return registry;
        }
        boolean mayBeMetersOnly =
                ClassUtils.isPresent(METER_HANDLER_CLASS, beans.getClassLoader()) && !hasCustomizers(beans);
        return mayBeMetersOnly && MeterHandlers.areTheOnlyHandlers(beans)
                ? ObservationRegistry.NOOP
                : beans.getBean(ObservationRegistry.class);
    }

    /** Returns whether customizers exist, which may add handlers that are not beans. */
    private static boolean hasCustomizers(ApplicationContext beans) {
        return CUSTOMIZERS.stream().anyMatch(type -> hasBean(beans, type));
    }

    private static boolean hasBean(ApplicationContext beans, String type) {
        ClassLoader loader = beans.getClassLoader();
        return ClassUtils.isPresent(type, loader)
                && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ClassUtils.resolveClassName(type, loader))
                                .length
                        > 0;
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

package org.hatask.internal.autoconfigure;

import io.micrometer.core.instrument.observation.MeterObservationHandler;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Who hears of observations. The actuator makes meters of them all, also where nothing is traced, and local calls would cost
 * several times as much for meters that are not wanted.
 */
final class ObservationListeners {

    private static final String METERS = "io.micrometer.core.instrument.observation.MeterObservationHandler";
    /** By its names in Spring Boot 3 and 4. */
    private static final List<String> CUSTOMIZERS = List.of(
            "org.springframework.boot.actuate.autoconfigure.observation.ObservationRegistryCustomizer",
            "org.springframework.boot.micrometer.observation.autoconfigure.ObservationRegistryCustomizer");

    private ObservationListeners() {}

    /** The application's registry; one that does nothing where only meters would be made. */
    static ObservationRegistry registry(ConfigurableListableBeanFactory beans) {
        ClassLoader loader = beans.getBeanClassLoader();
        boolean mayBeMetersOnly = ClassUtils.isPresent(METERS, loader) && !hasCustomizers(beans, loader);
        return mayBeMetersOnly && MeterHandlers.areTheOnlyHandlers(beans)
                ? ObservationRegistry.NOOP
                : beans.getBean(ObservationRegistry.class);
    }

    /** They may add handlers that are no beans. */
    private static boolean hasCustomizers(ListableBeanFactory beans, @Nullable ClassLoader loader) {
        return CUSTOMIZERS.stream()
                .filter(name -> ClassUtils.isPresent(name, loader))
                .anyMatch(name -> beans.getBeanNamesForType(ClassUtils.resolveClassName(name, loader)).length > 0);
    }

    /** Loaded only where there is what it knows. */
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

package org.hatask.internal.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.hatask.HaException;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/**
 * Stops the start of an application that was processed ahead of time (AOT) if its properties now select other beans of
 * HA Task than during the build. AOT processing evaluates bean conditions only once, so the properties would be ignored.
 * A property may differ as long as every condition has the same result.
 *
 * <p>The class is public for the code that {@link FixedConditionsProcessor} generates.
 */
public final class FixedConditions implements BeanFactoryPostProcessor {

    private record Result(String source, String condition, boolean matched, Set<String> properties) {}

    private final List<Result> results = new ArrayList<>();

    /**
     * Adds the result that a condition had during the build.
     *
     * @param properties the names of the configured properties that the condition has read. Their values may be secret,
     *     and must not be stored in the jar
     */
    public void add(String source, String condition, boolean matched, Set<String> properties) {
        results.add(new Result(source, condition, matched, properties));
    }

    /** Returns those of the properties that are set. */
    static List<String> configured(Set<String> names, Environment environment) {
        return names.stream().filter(environment::containsProperty).toList();
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        Set<String> names = new TreeSet<>();
        boolean differs = false;
        for (Result built : results) {
            ConditionProbe probe = new ConditionProbe(beans);
            if (probe.matches(built.source(), built.condition()) != built.matched()) {
                differs = true;
                names.addAll(built.properties());
                names.addAll(configured(probe.propertiesRead(), ConditionProbe.environmentOf(beans)));
            }
        }
        if (differs) {
            throw new FixedPropertyException(names);
        }
    }

    private static final class FixedPropertyException extends HaException {

        FixedPropertyException(Set<String> names) {
            super(
                    "The application was processed ahead of time (AOT) with other values for some of these properties: "
                            + String.join(", ", names)
                            + ". AOT processing has fixed the beans, so the current values would be ignored.",
                    "Build the application with the values that it runs with, for example in application.properties,"
                            + " or start it without spring.aot.enabled.",
                    null);
        }
    }
}

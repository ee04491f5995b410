package org.hatask.internal.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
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

    private static final String NOT_SET = "not set";
    private static final Pattern SECRET = Pattern.compile("key|secret|password|auth");

    private record Result(String source, String condition, boolean matched, Map<String, String> properties) {}

    private final List<Result> results = new ArrayList<>();

    /**
     * Adds the result that a condition had during the build.
     *
     * @param properties the {@linkplain #describe descriptions} of the properties that the condition has read
     */
    public void add(String source, String condition, boolean matched, Map<String, String> properties) {
        results.add(new Result(source, condition, matched, properties));
    }

    /** Describes the values of the properties that are set. Omits secrets, because the text is stored in the jar. */
    static Map<String, String> describe(Set<String> names, Environment environment) {
        Map<String, String> descriptions = new TreeMap<>();
        for (String name : names) {
            if (environment.containsProperty(name)) {
                descriptions.put(
                        name,
                        SECRET.matcher(name).find()
                                ? "set"
                                : "'" + environment.resolvePlaceholders("${" + name + "}") + "'");
            }
        }
        return descriptions;
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        Set<String> differences = new TreeSet<>();
        for (Result built : results) {
            ConditionProbe probe = new ConditionProbe(beans);
            if (probe.matches(built.source(), built.condition()) != built.matched()) {
                differences.addAll(
                        differences(built, describe(probe.propertiesRead(), ConditionProbe.environmentOf(beans))));
            }
        }
        if (!differences.isEmpty()) {
            throw new FixedPropertyException(differences);
        }
    }

    private static List<String> differences(Result built, Map<String, String> current) {
        Set<String> names = new TreeSet<>(current.keySet());
        names.addAll(built.properties().keySet());
        List<String> differences = new ArrayList<>();
        for (String name : names) {
            String before = built.properties().getOrDefault(name, NOT_SET);
            String now = current.getOrDefault(name, NOT_SET);
            if (!before.equals(now)) {
                differences.add(name + " is " + now + ", but was " + before + " during the build");
            }
        }
        // Only the first element of a list is recorded, so a difference in a later element has no name.
        return differences.isEmpty() ? List.of("one of " + names + " differs from the build") : differences;
    }

    private static final class FixedPropertyException extends HaException {

        FixedPropertyException(Set<String> differences) {
            super(
                    "The application was processed ahead of time (AOT) with other properties: "
                            + String.join("; ", differences)
                            + ". AOT processing has fixed the beans, so the current values would be ignored.",
                    "Build the application with the values that it runs with, for example in application.properties,"
                            + " or start it without spring.aot.enabled.",
                    null);
        }
    }
}

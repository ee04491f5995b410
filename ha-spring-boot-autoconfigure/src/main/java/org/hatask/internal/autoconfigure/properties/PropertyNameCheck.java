package org.hatask.internal.autoconfigure.properties;

import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.config.ConfigurationException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.event.ApplicationContextInitializedEvent;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.context.ApplicationListener;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Fails the startup for an unknown property below {@code ha}, because a misspelled property would silently leave the
 * default in effect. Also rejects switches that are neither true nor false. {@link TaskPropertyCheck} checks the
 * properties below {@code ha.tasks} later.
 */
final class PropertyNameCheck implements ApplicationListener<ApplicationContextInitializedEvent> {

    /** Only true and false are valid, because some of these properties are compared as text before they are bound. */
    private static final List<String> SWITCHES =
            List.of("ha.standalone", "ha.console.enabled", "ha.election.crash-takeover");

    @Override
    public void onApplicationEvent(ApplicationContextInitializedEvent event) {
        ConfigurableEnvironment environment = event.getApplicationContext().getEnvironment();
        UnboundElementsSourceFilter applicationSources = new UnboundElementsSourceFilter();
        ConfigurationPropertySources.get(environment).forEach(source -> {
            refuseEnabled(source, environment);
            if (Variable.isEnvironment(source) || !applicationSources.apply(source)) {
                // Environment variables and system properties may belong to other programs,
                // so they cause only a warning.
                Variable.allIn(source).forEach(Variable::warnIfMisspelt);
            } else if (source instanceof IterableConfigurationPropertySource iterable) {
                iterable.stream().filter(Variable.HA::isAncestorOf).forEach(PropertyNameCheck::check);
            }
        });
        SWITCHES.forEach(name -> checkSwitch(name, environment.getProperty(name)));
    }

    /** Rejects the usual guess for switching a starter off. An environment variable of that name may belong to another program. */
    private static void refuseEnabled(ConfigurationPropertySource source, ConfigurableEnvironment environment) {
        ConfigurationProperty enabled = source.getConfigurationProperty(Variable.HA.append("enabled"));
        if (enabled == null) {
            return;
        }
        if (!Variable.isEnvironment(source)) {
            throw noOffSwitch("property " + enabled.getName());
        }
        if ("false".equalsIgnoreCase(enabled.getValue().toString()) && !environment.containsProperty("ha.standalone")) {
            throw noOffSwitch("environment variable HA_ENABLED");
        }
    }

    private static void checkSwitch(String name, @Nullable String value) {
        if (value != null && !value.equalsIgnoreCase("true") && !value.equalsIgnoreCase("false")) {
            throw new ConfigurationException(
                    "The property " + name + " is '" + value + "'.", "Set it to true or false.");
        }
    }

    /**
     * Follows the name through the nested records of {@link HaProperties}. The check ends at a plain value, and at {@code ha.tasks}.
     */
    private static void check(ConfigurationPropertyName property) {
        check(property, 1, HaProperties.class);
    }

    /** Checks the elements of the name from this index on, which are settings of the given type. */
    static void check(ConfigurationPropertyName property, int index, Class<?> root) {
        Class<?> type = root;
        for (int i = index; i < property.getNumberOfElements() && type.isRecord(); i++) {
            String element = property.getElement(i, Form.UNIFORM);
            Class<?> owner = type;
            Parameter found = settings(owner)
                    .filter(setting -> name(setting).replace("-", "").equals(element))
                    .findFirst()
                    .orElseThrow(() -> unknownSetting(property, owner));
            type = found.getType();
            if (type == Map.class && !element.equals("tasks")) {
                type = ResolvableType.forType(found.getParameterizedType())
                        .getGeneric(1)
                        .toClass();
                i++; // Skips the key of the map.
            }
        }
    }

    /** Returns the full names of all properties of a type. An asterisk stands for the key of a map. */
    static Stream<String> properties(String prefix, ResolvableType type) {
        if (type.toClass() == Map.class) {
            return properties(prefix + ".*", type.getGeneric(1));
        }
        return type.toClass().isRecord()
                ? settings(type.toClass())
                        .flatMap(setting -> properties(
                                prefix + "." + name(setting), ResolvableType.forType(setting.getParameterizedType())))
                : Stream.of(prefix);
    }

    private static Stream<Parameter> settings(Class<?> type) {
        return Stream.of(type.getDeclaredConstructors()[0].getParameters());
    }

    /** Returns the names of the settings of a record, for error messages. */
    static String names(Class<?> type) {
        return settings(type).map(PropertyNameCheck::name).collect(Collectors.joining(", "));
    }

    private static String name(Parameter setting) {
        Name nameAnnotation = setting.getAnnotation(Name.class);
        return nameAnnotation != null
                ? nameAnnotation.value()
                : setting.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
    }

    private static ConfigurationException noOffSwitch(String setting) {
        return new ConfigurationException(
                "The " + setting + " is set, but HA Task has no such switch.",
                "Remove it. For an instance that should call tasks, but run no stored tasks and no schedules, set"
                        + " ha.node.accepts-tasks=false. To stop those in a test, use @AutoConfigureTestTasks from the test kit."
                        + " To run without a cluster, set ha.standalone=true: each instance is then a master, and runs"
                        + " every schedule. With ha.standalone=false, the instances form a cluster.");
    }

    private static ConfigurationException unknownSetting(ConfigurationPropertyName property, Class<?> type) {
        return new ConfigurationException(
                "The property " + property + " has no effect: HA Task has no such property.",
                "Correct or remove it, or give it another prefix if it belongs to your application. Valid"
                        + " names are: "
                        + names(type)
                        + ".");
    }
}

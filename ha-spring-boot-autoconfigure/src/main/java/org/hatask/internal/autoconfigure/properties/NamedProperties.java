package org.hatask.internal.autoconfigure.properties;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.LimitSettings;
import org.hatask.internal.definition.TaskOverride;
import org.hatask.internal.intercept.TaskProperties;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Reads the properties of tasks and limits. The name of an environment variable cannot contain the dots, hyphens and capitals of their
 * names, so a variable applies to the name with the same letters and digits. All other properties are bound by Spring Boot alone.
 */
public final class NamedProperties implements TaskProperties {

    private static final Logger log = LoggerFactory.getLogger(NamedProperties.class);

    private final Environment environment;
    private final Section<TaskOverride> tasks;
    private final Section<LimitSettings> limits;

    public NamedProperties(HaProperties properties, Environment environment) {
        this.environment = environment;
        this.tasks = new Section<>("ha.tasks", TaskOverride.class, properties.tasks());
        this.limits = new Section<>("ha.limits", LimitSettings.class, properties.limits());
    }

    @Nullable
    TaskOverride task(String name) {
        return tasks.read(name);
    }

    @Override
    public Set<String> checkTasks(Collection<String> names) {
        TaskPropertyCheck.check(environment);
        return tasks.readAll(names).keySet();
    }

    @Override
    public Map<String, LimitSettings> limits(Collection<String> names) {
        return limits.readAll(names);
    }

    private Stream<ConfigurationPropertySource> sources() {
        return StreamSupport.stream(
                ConfigurationPropertySources.get(environment).spliterator(), false);
    }

    /** One map of the properties, such as {@code ha.tasks}. */
    private final class Section<T> {

        private final String prefix;
        private final Class<T> type;
        private final Map<String, T> bound;
        private final Map<Variable, Variable.Meaning> variables = new HashMap<>();

        /** @param bound the entries that Spring Boot has bound */
        Section(String prefix, Class<T> type, Map<String, T> bound) {
            this.prefix = prefix;
            this.type = type;
            this.bound = bound;
            sources()
                    .filter(Variable::isEnvironment)
                    .flatMap(Variable::allIn)
                    .forEach(variable -> variable.meaning()
                            .filter(meaning -> meaning.pattern().startsWith(prefix + "."))
                            .ifPresent(meaning -> variables.put(variable, meaning)));
        }

        /** Returns the configured entries, and checks that each variable applies to exactly one of the names. */
        Map<String, T> readAll(Collection<String> names) {
            sources()
                    .filter(Variable::isEnvironment)
                    .flatMap(Variable::allIn)
                    .forEach(variable -> variable.warnIfUnknownSetting(prefix, names));
            Map<String, T> entries = new HashMap<>(bound);
            variables.forEach((variable, meaning) -> {
                List<String> meant =
                        names.stream().filter(name -> applies(meaning, name)).toList();
                entries.remove(meaning.key());
                if (meant.size() > 1) {
                    throw new InvalidTaskException(
                            "The " + variable + " can mean each of " + meant + ".",
                            "Set " + meaning.pattern().replace(".*", "[" + meant.get(0) + "]")
                                    + " in a file or in SPRING_APPLICATION_JSON instead.");
                } else if (meant.isEmpty()) {
                    log.warn(
                            "The {} has no effect, because it names none of {}. Correct or remove it", variable, names);
                }
            });
            for (String name : names) {
                entries.compute(name, (key, before) -> read(key));
            }
            return entries;
        }

        /** Binds the entry again if a variable applies to it. The sources keep their order of precedence. */
        @Nullable
        T read(String name) {
            if (variables.values().stream().noneMatch(meaning -> applies(meaning, name))) {
                return bound.get(name);
            }
            List<ConfigurationPropertySource> sources =
                    sources().map(source -> propertiesOf(name, source)).toList();
            return new Binder(sources, new PropertySourcesPlaceholdersResolver(environment))
                    .bind(prefix + "[" + name + "]", Bindable.of(type), new DurationUnitHandler(BindHandler.DEFAULT))
                    .orElse(null);
        }

        /** Returns the properties that a source has for the name, with the name in brackets. */
        private ConfigurationPropertySource propertiesOf(String name, ConfigurationPropertySource source) {
            MapConfigurationPropertySource found = new MapConfigurationPropertySource();
            Variable.allIn(source).forEach(variable -> {
                String setting = settingFor(name, variable);
                if (setting != null) {
                    found.put(
                            prefix + "[" + name + "]." + setting,
                            Objects.requireNonNull(source.getConfigurationProperty(variable.name()))
                                    .getValue());
                }
            });
            return found;
        }

        /** Returns the setting, such as {@code retry.delay}, or null if the property does not apply to the name. */
        private @Nullable String settingFor(String name, Variable property) {
            Variable.Meaning meaning = variables.get(property);
            if (meaning != null) {
                return applies(meaning, name)
                        ? meaning.pattern().substring((prefix + ".*.").length()) + property.index()
                        : null;
            }
            boolean isForName = !Variable.isEnvironment(property.source())
                    && property.name().getNumberOfElements() > 3
                    && property.name().chop(2).toString().equals(prefix)
                    && property.name().getElement(2, Form.ORIGINAL).equals(name);
            return isForName ? property.name().subName(3).toString() : null;
        }

        private boolean applies(Variable.Meaning meaning, String name) {
            return Variable.letters(meaning.key()).equals(Variable.letters(name));
        }
    }
}

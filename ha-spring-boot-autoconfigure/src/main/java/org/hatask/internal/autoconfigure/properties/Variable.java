package org.hatask.internal.autoconfigure.properties;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * An environment variable or a system property whose name starts with {@code ha}. The variable may belong to another program. Its value
 * may be a secret, and is never logged.
 *
 * @param name the name as Spring Boot reads it: each underscore starts a new element
 */
record Variable(ConfigurationPropertySource source, ConfigurationPropertyName name) {

    private static final Logger log = LoggerFactory.getLogger(Variable.class);

    static final ConfigurationPropertyName HA = ConfigurationPropertyName.of("ha");

    private static final List<String> PROPERTIES = PropertyNameCheck.properties(
                    "ha", ResolvableType.forClass(HaProperties.class))
            .toList();

    /**
     * A property that a variable may mean.
     *
     * @param pattern the name of the property, with an asterisk for the name of a task, limit or group
     * @param key the part of the variable's name that stands for the asterisk, with dots; empty if there is no asterisk
     */
    record Meaning(String pattern, String key) {

        String property() {
            return pattern.replace("*", key);
        }
    }

    static boolean isEnvironment(ConfigurationPropertySource source) {
        return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
    }

    static Stream<Variable> allIn(ConfigurationPropertySource source) {
        return source instanceof IterableConfigurationPropertySource iterable
                ? iterable.stream().filter(HA::isAncestorOf).map(name -> new Variable(source, name))
                : Stream.empty();
    }

    /** Returns only the letters and digits of a name, in lower case. */
    static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    }

    /** Returns the property that this variable sets. Spring Boot accepts a name without its hyphens, or with an underscore for each. */
    Optional<Meaning> meaning() {
        String path = String.join(".", elements());
        return candidates()
                // Groups are needed before their names are known, so only Spring Boot reads these variables.
                .filter(meaning -> !meaning.pattern().startsWith("ha.groups.")
                        || !meaning.key().contains("."))
                .filter(meaning -> path.equals(meaning.property().replace("-", ""))
                        || path.equals(meaning.property().replace('-', '.')))
                .findFirst();
    }

    /** Returns the index of a list element in brackets, or an empty text. */
    String index() {
        return name.isLastElementIndexed() ? "[" + name.getLastElement(Form.ORIGINAL) + "]" : "";
    }

    /** Logs a warning if the name is that of no property, but differs from one in only a few letters. */
    void warnIfMisspelt() {
        if (meaning().isEmpty()) {
            similarProperty()
                    .ifPresent(similar -> log.warn(
                            "The {} has no effect, although its name is similar to that of the property {}."
                                    + " Correct the name if it is meant for HA Task",
                            this,
                            similar.property()));
        }
    }

    /** Logs a warning if the name continues that of a task or limit with no property, unless {@link #warnIfMisspelt} does. */
    void warnIfUnknownSetting(String prefix, Collection<String> names) {
        List<String> settings = candidates()
                .filter(meaning -> meaning.pattern().startsWith(prefix + ".")
                        && name.chop(2).toString().equals(prefix)
                        && names.stream().map(Variable::letters).anyMatch(letters(meaning.key())::equals))
                .map(meaning -> meaning.pattern().substring((prefix + ".*.").length()))
                .distinct()
                .toList();
        if (!settings.isEmpty() && similarProperty().isEmpty()) {
            log.warn("The {} has no effect, because it ends with none of {}. Correct or remove it", this, settings);
        }
    }

    /** Returns the property with the same or nearly the same name. */
    private Optional<Meaning> similarProperty() {
        return candidates()
                .filter(meaning -> distanceTo(meaning)
                        <= Math.max(2, letters(meaning.pattern()).length() / 6))
                .min(Comparator.comparingInt(this::distanceTo));
    }

    /** Returns the elements of the name, without the index of a list element. */
    private List<String> elements() {
        return IntStream.range(0, name.getNumberOfElements() - (name.isLastElementIndexed() ? 1 : 0))
                .mapToObj(i -> letters(name.getElement(i, Form.UNIFORM)))
                .toList();
    }

    /** Returns all properties, those in a map with each key that the name may contain. */
    private Stream<Meaning> candidates() {
        List<String> elements = elements();
        return PROPERTIES.stream()
                .flatMap(pattern -> pattern.contains("*")
                        ? IntStream.range(3, elements.size())
                                .mapToObj(end -> new Meaning(pattern, String.join(".", elements.subList(2, end))))
                        : Stream.of(new Meaning(pattern, "")));
    }

    /** Counts the letters that must be added, removed or replaced to get the name of the property (the Levenshtein distance). */
    private int distanceTo(Meaning meaning) {
        String from = String.join("", elements());
        String to = letters(meaning.property());
        int[] previous = IntStream.rangeClosed(0, to.length()).toArray();
        for (int i = 0; i < from.length(); i++) {
            int[] current = new int[previous.length];
            current[0] = i + 1;
            for (int j = 0; j < to.length(); j++) {
                int replaced = previous[j] + (from.charAt(i) == to.charAt(j) ? 0 : 1);
                current[j + 1] = Math.min(replaced, Math.min(previous[j + 1], current[j]) + 1);
            }
            previous = current;
        }
        return previous[to.length()];
    }

    @Override
    public String toString() {
        return isEnvironment(source)
                ? "environment variable "
                        + name.toString()
                                .toUpperCase(Locale.ROOT)
                                .replace("]", "")
                                .replaceAll("[.\\[]", "_")
                : "system property " + name;
    }
}

package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * One annotated method of a bean, with its properties. The parts of a {@link TaskDefinition} are read from it.
 *
 * @param name the name of the task in the cluster
 * @param isAnnotatedItself whether the annotation is on the method, also as a composed or an inherited one, and not on a type
 * @param override the properties of this task below {@code ha.tasks}
 * @param placeholders resolves <code>${…}</code>
 */
record TaskMethod(
        String name,
        String beanName,
        Class<?> beanClass,
        Method method,
        HaTask annotation,
        boolean isAnnotatedItself,
        TaskOverride override,
        UnaryOperator<String> placeholders) {

    /** The longest duration that fits into a {@code long} of nanoseconds, which is the engine's unit. */
    private static final Duration MAX_DURATION = Duration.ofNanos(Long.MAX_VALUE);

    boolean isImported() {
        return beanName.startsWith(TaskDefinition.IMPORT_PREFIX);
    }

    /** Returns whether the name of the task is independent of the name of its bean. */
    boolean hasDeclaredName() {
        return !resolve(annotation.name()).isBlank();
    }

    boolean isDurable() {
        return annotation.delivery() == Delivery.DURABLE;
    }

    /** Returns true also if only an overridden method has {@code @Scheduled}. The schedule is then off, but an inherited limit stays valid. */
    boolean scheduled() {
        return !AnnotatedElementUtils.findMergedRepeatableAnnotations(method, Scheduled.class)
                .isEmpty();
    }

    boolean isDurableOrScheduled() {
        return isDurable() || scheduled();
    }

    /** Returns the role before the topology changes it. */
    Role declaredRole() {
        return requireNonNullElse(override.role(), annotation.role());
    }

    /** Returns the group before the topology changes it. */
    String declaredGroup() {
        return override.group() != null ? override.group() : resolve(annotation.group());
    }

    /** Returns what the declaration requires beyond a run on some node, as a part of a sentence, or null if it requires nothing. */
    @Nullable
    String requirement() {
        if (isDurable()) {
            return "is durable";
        }
        if (declaredRole() != Role.ANY) {
            return "has the role " + declaredRole();
        }
        if (StoredSettings.then(this) != null) {
            return "starts a batch";
        }
        if (hasLimit()) {
            return "has a limit";
        }
        return Placement.requires(this).isEmpty() ? null : "requires labels";
    }

    /** Returns whether the declared role or labels keep the task from some nodes. */
    boolean excludesNodes() {
        return (declaredRole() != Role.ANY && declaredRole() != Role.ALL)
                || !Placement.requires(this).isEmpty();
    }

    /** Returns the strategy that is set for this task alone, and so neither by a type's annotation nor by the default. */
    Balance ownBalance() {
        return requireNonNullElse(override.balance(), isAnnotatedItself ? annotation.balance() : Balance.DEFAULT);
    }

    boolean hasLimit() {
        return new FlowDeclaration(this).limit() != null;
    }

    boolean hasAsync() {
        return AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class);
    }

    int keyParameter() {
        return BalanceSettings.keyParameter(where(), method);
    }

    String resolve(String text) {
        return placeholders.apply(text);
    }

    /** Returns the timeout that the task itself declares, or null. */
    @Nullable
    Duration timeout() {
        return resolveDuration("timeout", override.timeout(), annotation.timeout());
    }

    /** Returns the {@code slowAfter} that the task itself declares, or null. */
    @Nullable
    Duration slowAfter() {
        return resolveDuration("slow-after", override.slowAfter(), annotation.slowAfter());
    }

    /** Returns the duration that the task declares, or null if it declares none. */
    @Nullable
    Duration resolveDuration(String attribute, @Nullable Duration configured, String annotated) {
        Duration time = configured;
        if (time == null) {
            String declared = resolve(annotated);
            if (declared.isBlank()) {
                return null;
            }
            time = parseDuration(attribute, declared);
        }
        check(
                attribute,
                time,
                !time.isNegative() && !time.isZero() && time.compareTo(MAX_DURATION) <= 0,
                "more than zero and less than 290 years");
        return Durations.min(time, TaskDefinition.NO_LIMIT);
    }

    Duration parseDuration(String attribute, String text) {
        check(attribute, text, !Durations.lacksUnit(text), Durations.withUnit(text));
        try {
            return DurationFormatterUtils.detectAndParse(text);
        } catch (IllegalArgumentException e) {
            throw invalid(
                    "has " + attribute + " = '" + text + "', which is not a duration.",
                    "Use a value such as 500ms, 30s or 10m.");
        }
    }

    void check(String attribute, Object value, boolean valid, String expected) {
        if (!valid) {
            throw invalid(
                    "has " + attribute + " = "
                            + (value instanceof Duration duration ? Durations.format(duration) : value) + ".",
                    "The value must be " + expected + ". Set it in the annotation or with ha.tasks.\"[" + name + "]\"."
                            + attribute + ".");
        }
    }

    void refuseForAllNodes(boolean conflicts, String problem, String remedy) {
        if (conflicts) {
            throw invalid("has the role ALL but " + problem + ".", remedy + ", or choose another role.");
        }
    }

    InvalidTaskException invalid(String problem, String remedy) {
        return new InvalidTaskException(where() + " " + problem, remedy);
    }

    /** Names the method and its bean in error messages. */
    String where() {
        return "Method " + method.getDeclaringClass().getSimpleName() + "." + KotlinFunctions.name(method)
                + Arrays.stream(method.getParameterTypes())
                        .map(Class::getSimpleName)
                        .collect(Collectors.joining(", ", "(", ")"))
                + (isImported()
                        ? " of the imported interface " + beanName.substring(TaskDefinition.IMPORT_PREFIX.length())
                        : " of bean '" + beanName + "'");
    }
}

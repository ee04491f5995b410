package org.hatask.internal.definition;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * Combines the declarations of the stored tasks that share a limit name with {@code ha.limits}, and validates the result. A task may omit
 * any value that another task or the configuration gives.
 *
 * @param tasks the tasks that have this limit name
 */
record DeclaredLimits(String name, List<TaskDefinition> tasks, LimitSettings configured) {

    /**
     * Returns the limits of these tasks, ordered by name.
     *
     * @throws InvalidTaskException if a limit is invalid
     */
    static List<TaskLimit> of(Collection<TaskDefinition> tasks, Map<String, LimitSettings> configured) {
        tasks.stream()
                .filter(task -> !task.isStored() && task.flow().isOrdered())
                .forEach(task -> checkSameMaster(task, tasks));
        return tasks.stream()
                .filter(task -> task.isStored() && task.flow().limit() != null)
                .collect(Collectors.groupingBy(task -> own(task).name(), TreeMap::new, Collectors.toList()))
                .entrySet()
                .stream()
                .map(each -> new DeclaredLimits(
                        each.getKey(), each.getValue(), configured.getOrDefault(each.getKey(), LimitSettings.NONE)))
                .flatMap(declared -> declared.combine().stream())
                .toList();
    }

    /** Direct calls are ordered by their master, so they can share an order only with direct calls to the same master. */
    private static void checkSameMaster(TaskDefinition direct, Collection<TaskDefinition> tasks) {
        String name = own(direct).name();
        for (TaskDefinition other : tasks) {
            if (other.flow().limit() != null
                    && own(other).name().equals(name)
                    && (other.isStored()
                            || !other.placement()
                                    .group()
                                    .equals(direct.placement().group()))) {
                throw new InvalidTaskException(
                        "The direct task '" + direct + "' cannot share the order of limit '" + name + "' with task '"
                                + other + "', which "
                                + (other.isStored() ? "is durable or scheduled." : "has another group."),
                        "Give both tasks the same delivery and the same group, or use different limit names.");
            }
        }
    }

    private static TaskLimit own(TaskDefinition task) {
        return requireNonNull(task.flow().limit());
    }

    private Optional<TaskLimit> combine() {
        int concurrency = configured.concurrency() != null
                ? configured.concurrency()
                : requireNonNullElse(agreed("concurrency", own -> own.concurrency() > 0 ? own.concurrency() : null), 0);
        if (concurrency < 0) {
            throw invalid("has concurrency = " + concurrency, "Set " + property("concurrency") + " to 0 or more.");
        }
        Rate rate = configured.rate() != null ? parse(configured.rate()) : agreed("rate", TaskLimit::rate);
        // A task that gives a concurrency or a rate thereby also states to what that value applies.
        boolean perKey = configured.perKey() != null
                ? configured.perKey()
                : Boolean.TRUE.equals(agreed(
                        "per-key",
                        own -> (own.perKey() || own.concurrency() > 0 || own.rate() != null) ? own.perKey() : null));
        boolean ordered = requireNonNullElse(
                configured.ordered(), tasks.stream().anyMatch(task -> own(task).ordered()));
        boolean hasAmount = concurrency > 0 || rate != null;
        if (!hasAmount && !ordered && !configured.equals(LimitSettings.NONE) && configured.perKey() == null) {
            return Optional.empty(); // The configuration has switched the limit off.
        }
        if (!hasAmount && (perKey || !ordered)) {
            throw invalid(
                    perKey ? "applies per key but has no concurrency and no rate" : "has no values",
                    "Set concurrency or rate in @Limit, or set " + property("concurrency") + " or " + property("rate")
                            + ". Otherwise remove " + (perKey ? "perKey." : "the limit."));
        }
        if (ordered && perKey && concurrency > 1) {
            throw invalid(
                    "is ordered, so one task of each key runs at a time, but allows " + concurrency + " for each key",
                    "Remove ordered or the concurrency. To limit all keys together, remove perKey.");
        }
        tasks.forEach(task -> checkKey(task, perKey, ordered));
        return Optional.of(new TaskLimit(
                name,
                tasks.stream().map(TaskDefinition::name).collect(Collectors.toSet()),
                concurrency,
                rate,
                perKey,
                ordered));
    }

    private void checkKey(TaskDefinition task, boolean perKey, boolean ordered) {
        if (ordered && task.schedule().isDeclared()) {
            throw invalid(
                    "is ordered, but task '" + task + "' is @Scheduled, and scheduled runs have no key",
                    "Remove ordered = true. To run one task at a time, set concurrency = 1.");
        }
        if ((perKey || ordered) && !task.flow().isKeyed()) {
            throw invalid(
                    (ordered ? "is ordered" : "applies per key") + ", but task '" + task + "' has no key parameter",
                    "Annotate the key parameter with @TaskKey, or remove " + (ordered ? "ordered." : "perKey."));
        }
    }

    /** Returns the value of an attribute on which all tasks that give one agree, or null if no task gives one. */
    private <T> @Nullable T agreed(String attribute, Function<TaskLimit, @Nullable T> value) {
        List<T> values = tasks.stream()
                .map(task -> value.apply(own(task)))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        if (values.size() > 1) {
            throw invalid(
                    "has different values for " + attribute + " in these tasks",
                    "Give the same values everywhere, or give only the name in all tasks but one, or set "
                            + property(attribute) + ".");
        }
        return values.isEmpty() ? null : values.get(0);
    }

    private @Nullable Rate parse(String rate) {
        try {
            return rate.isBlank() ? null : Rates.parse(rate);
        } catch (IllegalArgumentException e) {
            throw invalid("has rate = '" + rate + "'", "Correct " + property("rate") + ". " + e.getMessage());
        }
    }

    private String property(String attribute) {
        return "ha.limits." + (name.matches("[a-z0-9-]+") ? name : "\"[" + name + "]\"") + "." + attribute;
    }

    private InvalidTaskException invalid(String problem, String remedy) {
        return new InvalidTaskException("The limit '" + name + "' of the tasks " + tasks + " " + problem + ".", remedy);
    }
}

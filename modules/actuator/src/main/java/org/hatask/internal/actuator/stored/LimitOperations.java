package org.hatask.internal.actuator.stored;

import static org.hatask.internal.actuator.stored.StoreRequests.invalid;
import static org.hatask.internal.actuator.stored.StoreRequests.read;
import static org.hatask.internal.actuator.stored.StoreRequests.requireRunning;
import static org.hatask.internal.actuator.stored.StoreRequests.sanitize;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.hatask.internal.actuator.stored.StoreRequests.Message;
import org.hatask.internal.actuator.stored.StoreRequests.RequestException;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.Rates;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/** Implements the section {@code limits} of {@code HaEndpoint}. Thread-safe. */
public final class LimitOperations {

    private final TaskManager manager;
    private final TaskCountsCache<TaskCounts> counts;
    private final TaskCountsCache<Map<String, Long>> dueCounts;

    public LimitOperations(TaskManager manager, TaskCountsCache<TaskCounts> counts) {
        this.manager = manager;
        this.counts = counts;
        this.dueCounts = counts.forCounts(manager.reads()::dueCounts);
    }

    /** Returns the declared limits, followed by the operators' values for limits that no member declares. */
    public @Nullable Object overview() {
        return read(manager, "limits", () -> {
            List<LimitReport> limits = new ArrayList<>();
            Duration countsAge = Duration.ZERO;
            if (!manager.limits().declared().isEmpty()) {
                TaskCountsCache.Counted<TaskCounts> all = counts.get();
                TaskCountsCache.Counted<Map<String, Long>> due = dueCounts.get();
                countsAge = Collections.max(List.of(all.age(), due.age()));
                manager.limits()
                        .status(all.counts(), due.counts())
                        .forEach(status -> limits.add(LimitReport.of(status)));
            }
            manager.limits()
                    .unusedOverrides()
                    .forEach((name, values) -> limits.add(LimitReport.undeclared(name, values)));
            return Map.of("limits", limits, "countCap", TaskCounts.CAP, "countsAge", countsAge);
        });
    }

    public Message command(
            @Nullable String action, @Nullable String name, @Nullable String concurrency, @Nullable String rate) {
        requireRunning(manager);
        if (name == null || name.isBlank()) {
            throw invalid("'name' must be the name of the limit.");
        }
        boolean hasValues = concurrency != null || rate != null;
        String verb = StoreRequests.verb(action);
        if (verb.equals("change") && !hasValues) {
            throw invalid("Specify 'concurrency', such as 5, or 'rate', such as 100/1m, or both.");
        }
        if (verb.equals("restore") && hasValues) {
            throw invalid("Leave out 'concurrency' and 'rate': restore applies to both.");
        }
        return switch (verb) {
            case "change" -> change(name, concurrency, rate);
            case "restore" -> restore(name);
            default -> throw invalid("'action' must be one of change, restore.");
        };
    }

    private Message change(String name, @Nullable String concurrency, @Nullable String rate) {
        if (!declaredNames().contains(name)) {
            throw unknownLimit(name);
        }
        if (concurrency != null && !concurrency.strip().matches("0*[1-9]\\d{0,8}")) {
            throw invalid(
                    "'concurrency' must be a whole number from 1 to 999999999. To stop all starts, pause the task.");
        }
        Rate newRate;
        try {
            newRate = rate == null ? null : Rates.parse(rate);
        } catch (IllegalArgumentException e) {
            throw invalid("'rate' is invalid. " + e.getMessage());
        }
        manager.limits()
                .change(
                        name,
                        new LimitOverride(concurrency == null ? null : Integer.valueOf(concurrency.strip()), newRate));
        return new Message("The new value applies to the whole cluster until you send the command restore.");
    }

    private Message restore(String name) {
        boolean isDeclared = declaredNames().contains(name);
        if (!isDeclared && !manager.limits().unusedOverrides().containsKey(name)) {
            throw unknownLimit(name);
        }
        manager.limits().override(name, null);
        return new Message(
                isDeclared ? "The limit uses the values that the application declares." : "The override is removed.");
    }

    private List<String> declaredNames() {
        return manager.limits().declared().stream()
                .map(TaskLimit::name)
                .distinct()
                .toList();
    }

    private RequestException unknownLimit(String name) {
        return new RequestException(
                404,
                "No running node declares a limit '" + sanitize(name) + "'. "
                        + Phrases.existing("limit", declaredNames()));
    }
}

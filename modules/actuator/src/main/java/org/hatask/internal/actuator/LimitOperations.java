package org.hatask.internal.actuator;

import static org.hatask.internal.actuator.DurableTaskOperations.errorResponse;
import static org.hatask.internal.actuator.DurableTaskOperations.mapStoreErrors;
import static org.hatask.internal.actuator.DurableTaskOperations.response;
import static org.hatask.internal.actuator.DurableTaskOperations.sanitize;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.hatask.internal.actuator.DurableTaskOperations.CommandResponse;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.execute.Rates;
import org.hatask.spi.LimitOverride;
import org.hatask.spi.Rate;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskLimit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/** Implements the section {@code limits} of {@link HaEndpoint}. Thread-safe. */
final class LimitOperations {

    private static final Logger log = LoggerFactory.getLogger(LimitOperations.class);

    private final TaskManager manager;
    private final TaskCountsCache<TaskCounts> counts;
    private final TaskCountsCache<Map<String, Long>> dueCounts;

    LimitOperations(TaskManager manager, TaskCountsCache<TaskCounts> counts) {
        this.manager = manager;
        this.counts = counts;
        this.dueCounts = new TaskCountsCache<>(manager::dueCounts, System::nanoTime);
    }

    /** Returns the declared limits, followed by the operators' values for limits that no member declares. */
    @Nullable
    Object overview() {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        return mapStoreErrors(() -> manager.operatorReads().run("limits", () -> {
            List<LimitReport> limits = new ArrayList<>();
            if (!manager.limits().declared().isEmpty()) {
                manager.limits()
                        .status(counts.get(), dueCounts.get())
                        .forEach(status -> limits.add(LimitReport.of(status)));
            }
            manager.limits()
                    .unusedOverrides()
                    .forEach((name, values) -> limits.add(LimitReport.undeclared(name, values)));
            return Map.of("limits", limits, "countCap", TaskCounts.CAP);
        }));
    }

    /** Executes an operator command. The status codes are those of {@link DurableTaskOperations#command}. */
    WebEndpointResponse<Object> command(
            String by,
            @Nullable String action,
            @Nullable String name,
            @Nullable String concurrency,
            @Nullable String rate) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        if (name == null || name.isBlank()) {
            return errorResponse(400, "'name' must be the name of the limit.");
        }
        boolean hasValues = concurrency != null || rate != null;
        return switch (action == null ? "" : action.toLowerCase(Locale.ROOT)) {
            case "change" ->
                hasValues
                        ? response(mapStoreErrors(() -> change(by, name, concurrency, rate)))
                        : errorResponse(400, "Specify 'concurrency', such as 5, or 'rate', such as 100/1m, or both.");
            case "restore" ->
                hasValues
                        ? errorResponse(400, "Leave out 'concurrency' and 'rate': restore applies to both.")
                        : response(mapStoreErrors(() -> restore(by, name)));
            default -> errorResponse(400, "'action' must be one of change, restore.");
        };
    }

    private Object change(String by, String name, @Nullable String concurrency, @Nullable String rate) {
        if (!declaredNames().contains(name)) {
            return unknownLimit(name);
        }
        if (concurrency != null && !concurrency.strip().matches("0*[1-9]\\d{0,8}")) {
            return errorResponse(
                    400,
                    "'concurrency' must be a whole number from 1 to 999999999. To stop all starts, pause the task.");
        }
        Rate newRate;
        try {
            newRate = rate == null ? null : Rates.parse(rate);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, "'rate' is invalid. " + e.getMessage());
        }
        LimitOverride values = manager.limits()
                .change(
                        name,
                        new LimitOverride(concurrency == null ? null : Integer.valueOf(concurrency.strip()), newRate));
        log.info(
                "Limit '{}': change to concurrency {} and rate {} requested by {}",
                sanitize(name),
                values.concurrency() == null ? "as declared" : values.concurrency(),
                values.rate() == null ? "as declared" : Rates.format(values.rate()),
                sanitize(by));
        return new CommandResponse(
                "The new value applies to the whole cluster until you send the command restore.", null);
    }

    private Object restore(String by, String name) {
        boolean isDeclared = declaredNames().contains(name);
        if (!isDeclared && !manager.limits().unusedOverrides().containsKey(name)) {
            return unknownLimit(name);
        }
        manager.limits().override(name, null);
        log.info("Limit '{}': restore requested by {}", sanitize(name), sanitize(by));
        return new CommandResponse(
                isDeclared ? "The limit uses the values that the application declares." : "The override is removed.",
                null);
    }

    private List<String> declaredNames() {
        return manager.limits().declared().stream()
                .map(TaskLimit::name)
                .distinct()
                .toList();
    }

    private Object unknownLimit(String name) {
        return errorResponse(
                404,
                "No running node declares a limit '" + sanitize(name) + "'. The limits are " + declaredNames() + ".");
    }
}

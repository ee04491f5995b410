package org.hatask.internal.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaSchedule;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.Timing;
import org.hatask.internal.durable.RequestQueue;
import org.hatask.internal.durable.TaskFailures;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.UnrunnableTasks;
import org.hatask.internal.text.OneLine;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskAttempt;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.scheduling.support.CronExpression;

/** Shows durable tasks to operators and does what they order. Arguments and results of tasks are not shown. */
public final class DurableTaskOperations {

    private static final Logger log = LoggerFactory.getLogger(DurableTaskOperations.class);
    private static final int DEFAULT_PAGE_SIZE = 50;

    /** Most tasks that one order changes. */
    private static final int MAX_TASKS_PER_COMMAND = 1000;

    private static final int MAX_LOGGED_LENGTH = 200;

    private static final Set<TaskState> RETRIABLE = EnumSet.of(TaskState.FAILED, TaskState.PARKED);
    private static final Set<TaskState> CANCELLABLE = EnumSet.copyOf(
            Stream.of(TaskState.values()).filter(state -> !state.isFinal()).toList());

    private final TaskManager manager;
    private final TaskCountsCache counts;

    /** Separate from the queue for reads, so that polling clients cannot lock out a command. */
    private final RequestQueue bulkCommands = new RequestQueue();

    public DurableTaskOperations(TaskManager manager) {
        this.manager = manager;
        this.counts = new TaskCountsCache(manager::counts, System::nanoTime);
    }

    /**
     * How it stands, and a page of tasks, the last submitted first.
     *
     * @param counts tasks by state
     * @param byTask the same for each name, without zeros
     * @param countCap a count of one name and state that has this value means "at least this many"
     * @param oldestDue for how long the task has been due that waits longest; null when none waits
     * @param paused names of tasks that are not given out
     * @param unrunnable tasks that wait and that no member of the cluster can execute
     * @param failures the unresolved failures, by task name
     * @param unreadable records that were set aside
     * @param superseded results of this node that came when the task was in other hands, and were dropped
     * @param tasks the page
     * @param next what to give as {@code after} for the next page; null on the last one
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record DurableOverview(
            Map<TaskState, Long> counts,
            Map<String, Map<TaskState, Long>> byTask,
            int countCap,
            @Nullable Duration oldestDue,
            Set<String> paused,
            List<UnrunnableTasks> unrunnable,
            List<TaskFailures> failures,
            long unreadable,
            long superseded,
            List<DurableTaskInfo> tasks,
            @Nullable String next) {}

    /** One task, without what it works on. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record DurableTaskInfo(
            String id,
            String task,
            TaskState state,
            Instant submittedAt,
            String submittedBy,
            @Nullable String key,
            Instant dueAt,
            @Nullable Instant expiresAt,
            @Nullable Instant endedAt,
            @Nullable Instant failedAt,
            @Nullable String node,
            int attempts,
            int maxAttempts,
            @Nullable String progress,
            @Nullable String error) {}

    /** One task with its attempts. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record DurableTaskDetail(
            DurableTaskInfo task,
            String signature,
            int nodeDeaths,
            boolean cancelRequested,
            boolean hasCheckpoint,
            List<TaskAttempt> history) {}

    /**
     * What an order came to.
     *
     * @param message in words
     * @param task the task that was changed; null where it was not about one
     * @param changed how many tasks were changed; null where it was not about all of a name
     * @param more whether there may be others, so that it should be given again; null where {@code changed} is
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record CommandResponse(
            String message,
            @Nullable DurableTaskInfo task,
            @Nullable Integer changed,
            @Nullable Boolean more) {

        CommandResponse(String message, @Nullable DurableTaskInfo task) {
            this(message, task, null, null);
        }
    }

    /**
     * @param state names of states, divided by commas; null for all
     * @param limit null for {@value #DEFAULT_PAGE_SIZE}
     */
    @Nullable
    Object overview(@Nullable String task, @Nullable String state, @Nullable String after, @Nullable Integer limit) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        TaskQuery query;
        try {
            TaskQuery.Position position =
                    after == null || after.isBlank() ? null : TaskQuery.Position.parse(after.strip());
            query = new TaskQuery(task, states(state), position, limit == null ? DEFAULT_PAGE_SIZE : limit);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        }
        return read(query, () -> {
            List<TaskRecord> page = manager.list(query);
            TaskCounts now = counts.get();
            return new DurableOverview(
                    now.byState(),
                    now.byTask(),
                    TaskCounts.CAP,
                    now.oldestDue(),
                    manager.paused(),
                    manager.unrunnable(),
                    manager.failures(),
                    now.unreadable(),
                    manager.supersededOutcomes(),
                    page.stream().map(DurableTaskOperations::toInfo).toList(),
                    page.size() < query.atMost()
                            ? null
                            : TaskQuery.Position.of(page.get(page.size() - 1)).toString());
        });
    }

    private static Set<TaskState> states(@Nullable String names) {
        Set<TaskState> states = EnumSet.noneOf(TaskState.class);
        if (names != null && !names.isBlank()) {
            for (String name : names.split(",")) {
                states.add(Arrays.stream(TaskState.values())
                        .filter(state -> state.name().equalsIgnoreCase(name.strip()))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException(
                                "'state' must be one or more of " + Arrays.toString(TaskState.values()) + ".")));
            }
        }
        return states;
    }

    /** @return null when there is no such task */
    @Nullable
    Object detail(String id) {
        return manager.isRunning()
                ? read(List.of("detail", id), () -> manager.summary(id)
                        .map(DurableTaskOperations::detail)
                        .orElse(null))
                : errorResponse(404, manager.notRunningReason());
    }

    /**
     * Carries out an order: answered with 200 when it is done, 400 when it cannot be understood, 404 when there is no such task or name,
     * 409 when the task's state does not allow it, and 503 when the store does not answer.
     */
    WebEndpointResponse<Object> command(
            String by, @Nullable String action, @Nullable String id, @Nullable String task, @Nullable String state) {
        // A scheduled run can fail on a node that has no task store.
        if ("dismiss".equalsIgnoreCase(action) && id == null && state == null && task != null && !task.isBlank()) {
            return response(mapStoreErrors(() -> bulkCommands.run(new Object(), () -> dismissAll(by, task.strip()))));
        }
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        String what = action == null ? "" : action.toLowerCase(Locale.ROOT);
        return switch (what) {
            case "cancel", "retry" -> change(by, what, id, task, state);
            case "dismiss" ->
                id == null || id.isBlank() || task != null || state != null
                        ? errorResponse(
                                400,
                                "Give either 'id', to dismiss the failure of one task, or 'task', to dismiss all of this name.")
                        : response(mapStoreErrors(() -> dismiss(by, id.strip())));
            case "pause", "resume" ->
                task == null || task.isBlank()
                        ? errorResponse(400, "'task' must be the name of the task to " + what + ".")
                        : response(mapStoreErrors(() -> pauseOrResume(by, what, task.strip())));
            default -> errorResponse(400, "'action' must be one of cancel, retry, dismiss, pause, resume.");
        };
    }

    /**
     * What an order about a schedule came to.
     *
     * @param schedule as it is now
     */
    public record ScheduleResponse(String message, HaSchedule schedule) {}

    /**
     * The schedules of the cluster, with the next and the last run of each, and names of the tasks that are paused.
     *
     * @param limit at most {@value TaskQuery#MAX}, which is also the default
     */
    @Nullable
    Object schedules(@Nullable Integer limit) {
        if (limit != null && limit < 1) {
            return errorResponse(400, "'limit' must be at least 1.");
        }
        int atMost = limit == null ? TaskQuery.MAX : Math.min(limit, TaskQuery.MAX);
        return manager.isRunning()
                ? read(
                        List.of("schedules", atMost),
                        () -> Map.of("schedules", manager.schedules().list(atMost), "paused", manager.paused()))
                : errorResponse(404, manager.notRunningReason());
    }

    /** An order about a schedule; answered as {@link #command}. */
    WebEndpointResponse<Object> scheduleCommand(
            String by,
            @Nullable String action,
            @Nullable String task,
            @Nullable String id,
            @Nullable String cron,
            @Nullable String zone,
            @Nullable String time) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        String what = action == null ? "" : action.toLowerCase(Locale.ROOT);
        if (task == null || task.isBlank()) {
            return errorResponse(400, "'task' must be the name of the scheduled task.");
        }
        String schedule = id == null ? "" : id;
        return switch (what) {
            case "pause", "resume" ->
                schedule.isEmpty()
                        ? command(by, what, null, task, null)
                        : updateSchedule(
                                by,
                                what + " of " + schedule,
                                task,
                                () -> manager.schedules().pause(task, schedule, what.equals("pause")),
                                () -> "This one is " + what + "d; the task's other schedules stay as they are.");
            case "run" -> run(by, task, schedule, time);
            case "dismiss" ->
                schedule.isEmpty()
                        ? command(by, what, null, task, null)
                        : errorResponse(400, "Leave out 'id': dismiss applies to all schedules of the task.");
            case "change" -> {
                Timing timing;
                try {
                    timing = new Timing(
                            CronExpression.parse(String.valueOf(cron)).toString(),
                            zone == null ? null : ZoneId.of(zone),
                            null,
                            null);
                } catch (IllegalArgumentException | DateTimeException e) {
                    yield errorResponse(
                            400,
                            "'cron' must be like 0 30 2 * * *, and 'zone' like Europe/Berlin: " + e.getMessage() + ".");
                }
                yield updateSchedule(
                        by,
                        what + " to " + timing,
                        task,
                        () -> manager.schedules().override(task, schedule, timing),
                        () -> "It is due by this in the whole cluster, until you order restore.");
            }
            case "restore" ->
                updateSchedule(
                        by,
                        what,
                        task,
                        () -> manager.schedules().override(task, schedule, null),
                        () -> "It is due as the application says.");
            default -> errorResponse(400, "'action' must be one of run, pause, resume, change, restore, dismiss.");
        };
    }

    private WebEndpointResponse<Object> run(String by, String task, String id, @Nullable String time) {
        Instant scheduled;
        try {
            scheduled = time == null ? null : ZonedDateTime.parse(time.strip()).toInstant();
        } catch (DateTimeException e) {
            return errorResponse(
                    400,
                    "'time' must be a past time with an offset, such as 2026-03-01T02:00:00Z or 2026-03-01T03:00+01:00.");
        }
        try {
            return updateSchedule(
                    by,
                    scheduled == null ? "run" : "run for " + scheduled,
                    task,
                    () -> manager.schedules().run(task, id, scheduled),
                    () -> manager.paused().contains(task)
                            ? "The task is paused. The run starts after you resume it."
                            : "It runs as soon as a node has a free slot.");
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        } catch (IllegalStateException e) {
            return errorResponse(409, String.valueOf(e.getMessage()));
        }
    }

    private static WebEndpointResponse<Object> updateSchedule(
            String by, String what, String task, Supplier<Optional<HaSchedule>> order, Supplier<String> done) {
        return response(mapStoreErrors(() -> order.get()
                .<Object>map(schedule -> {
                    log.info("Schedule '{}': {} by order of {}", sanitize(task), sanitize(what), sanitize(by));
                    return new ScheduleResponse(done.get(), schedule);
                })
                .orElseGet(() -> errorResponse(404, "There is no such schedule."))));
    }

    private WebEndpointResponse<Object> change(
            String by, String what, @Nullable String id, @Nullable String task, @Nullable String state) {
        if (id != null && task == null && state == null && !id.isBlank()) {
            return response(mapStoreErrors(() -> change(by, what, id.strip())));
        }
        // An id that is there and empty is a mistake, and must not hit all tasks of the name.
        if (id != null || task == null || task.isBlank()) {
            return errorResponse(
                    400,
                    "Give either 'id', the id of the task to " + what + ", or 'task', to " + what
                            + " all of this name, with 'state' only those in one of these states.");
        }
        Set<TaskState> allowed = what.equals("cancel") ? CANCELLABLE : RETRIABLE;
        Set<TaskState> states;
        try {
            states = states(state);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        }
        if (!allowed.containsAll(states)) {
            return errorResponse(400, "'state' must be one or more of " + allowed + " to " + what + ".");
        }
        return response(mapStoreErrors(() -> bulkCommands.run(
                new Object(), () -> changeAll(by, what, task.strip(), states.isEmpty() ? allowed : states))));
    }

    private Object changeAll(String by, String what, String task, Set<TaskState> states) {
        TaskManager.BulkResult result = what.equals("cancel")
                ? manager.cancelAll(task, states, MAX_TASKS_PER_COMMAND)
                : manager.retryAll(task, states, MAX_TASKS_PER_COMMAND);
        log.info(
                "{} durable tasks '{}' that were {}: {} by order of {}",
                result.changed(),
                sanitize(task),
                states,
                what,
                sanitize(by));
        return new CommandResponse(
                (what.equals("cancel") ? "Cancelled, or told to stop: " : "To begin anew: ") + result.changed() + "."
                        + (result.more() ? " There may be more: give the order again." : ""),
                null,
                result.changed(),
                result.more());
    }

    private Object change(String by, String what, String id) {
        Optional<TaskRecord> before = manager.find(id);
        if (before.isEmpty()) {
            return errorResponse(404, "There is no task with this id.");
        }
        Optional<TaskRecord> changed = what.equals("cancel") ? manager.cancel(id) : manager.retry(id);
        if (changed.isEmpty()) {
            return errorResponse(
                    409,
                    "The task is "
                            + manager.find(id).orElse(before.get()).state() + ": "
                            + (what.equals("cancel")
                                    ? "what is over cannot be cancelled."
                                    : "only what is FAILED or PARKED can be retried."));
        }
        TaskRecord now = changed.get();
        log.info("Durable task {}: {} by order of {}", now, what, sanitize(by));
        return new CommandResponse(
                now.cancelRequested()
                        ? "Its attempt on node " + now.view().node() + " is told to stop."
                        : "It is " + now.state() + ".",
                toInfo(now));
    }

    private Object dismiss(String by, String id) {
        Optional<TaskRecord> dismissed = manager.dismiss(id);
        if (dismissed.isEmpty()) {
            return manager.summary(id).isEmpty()
                    ? errorResponse(404, "There is no task with this id.")
                    : errorResponse(409, "The task has no unresolved failure.");
        }
        log.info("The failure of task {} was dismissed by {}", dismissed.get(), sanitize(by));
        return new CommandResponse("The failure is dismissed.", toInfo(dismissed.get()));
    }

    private Object dismissAll(String by, String task) {
        TaskManager.BulkResult result = manager.dismissAll(task, MAX_TASKS_PER_COMMAND);
        log.info("{} failures of task '{}' were dismissed by {}", result.changed(), sanitize(task), sanitize(by));
        return new CommandResponse(
                "Dismissed: " + result.changed() + "."
                        + (result.more() ? " There may be more: repeat the command." : ""),
                null,
                result.changed(),
                result.more());
    }

    private Object pauseOrResume(String by, String what, String task) {
        if (what.equals("pause")) {
            if (!manager.isKnown(task)) {
                return errorResponse(
                        404,
                        "No node has a task '" + task + "', and none of this name waits. Durable tasks are "
                                + String.join(", ", manager.names()) + ".");
            }
            manager.pause(task);
        } else {
            manager.resume(task);
        }
        log.info("Durable task '{}': {} by order of {}", sanitize(task), what, sanitize(by));
        Set<String> paused = manager.paused();
        return new CommandResponse(paused.isEmpty() ? "Nothing is paused now." : "Paused now: " + paused + ".", null);
    }

    /** What an order says, so that it cannot begin a line of its own in the log. */
    private static String sanitize(String given) {
        return OneLine.of(given, MAX_LOGGED_LENGTH);
    }

    private static DurableTaskInfo toInfo(TaskRecord task) {
        return new DurableTaskInfo(
                task.id(),
                task.task(),
                task.state(),
                task.submittedAt(),
                task.submittedBy(),
                task.key(),
                task.dueAt(),
                task.expiresAt(),
                task.endedAt(),
                task.failedAt(),
                task.view().node(),
                task.attempt(),
                task.maxAttempts(),
                task.progress(),
                task.failure() == null ? null : task.failure().message());
    }

    private static DurableTaskDetail detail(TaskRecord task) {
        return new DurableTaskDetail(
                toInfo(task),
                task.signature(),
                task.nodeDeaths(),
                task.cancelRequested(),
                task.checkpoint() != null,
                task.attempts());
    }

    /** Reads the store when no other request of this node does. Requests with equal keys may share the result. */
    private @Nullable Object read(Object key, Supplier<? extends @Nullable Object> query) {
        return mapStoreErrors(() -> manager.operatorReads()
                .run(key, () -> Optional.<Object>ofNullable(query.get()))
                .orElse(null));
    }

    private static @Nullable Object mapStoreErrors(Supplier<? extends @Nullable Object> question) {
        try {
            return question.get();
        } catch (StoreUnavailableException e) {
            return errorResponse(503, String.valueOf(e.getMessage()));
        } catch (TaskStoreException e) {
            return errorResponse(500, String.valueOf(e.getMessage()));
        }
    }

    @SuppressWarnings("unchecked")
    private static WebEndpointResponse<Object> response(@Nullable Object answer) {
        return answer instanceof WebEndpointResponse<?> response
                ? (WebEndpointResponse<Object>) response
                : new WebEndpointResponse<>(answer, 200);
    }

    private static WebEndpointResponse<Object> errorResponse(int status, String message) {
        return new WebEndpointResponse<>(new CommandResponse(message, null), status);
    }
}

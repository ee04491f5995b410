package org.hatask.internal.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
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

/**
 * Implements the sections {@code durable} and {@code schedules} of {@link HaEndpoint}: queries and operator commands. A
 * durable task is a stored call of a task method. In the parameters, {@code task} is the name of that method's task,
 * {@code id} selects one stored call or one schedule, and {@code by} is the operator's name.
 *
 * <p>A failure is <em>unresolved</em> until a later run succeeds or an operator dismisses the failure. Responses never
 * contain the results of tasks, or arguments other than the key. Thread-safe.
 */
public final class DurableTaskOperations {

    private static final Logger log = LoggerFactory.getLogger(DurableTaskOperations.class);
    static final int DEFAULT_PAGE_SIZE = 50;

    private static final int MAX_TASKS_PER_COMMAND = 1000;

    private static final int MAX_LOGGED_LENGTH = 200;

    private static final Set<TaskState> RETRIABLE = EnumSet.of(TaskState.FAILED, TaskState.PARKED);
    private static final Set<TaskState> UNFINISHED = EnumSet.copyOf(
            Stream.of(TaskState.values()).filter(state -> !state.isFinal()).toList());
    private static final Set<TaskState> CANCELLABLE =
            EnumSet.complementOf(EnumSet.of(TaskState.SUCCEEDED, TaskState.CANCELLED));

    private final TaskManager manager;
    private final TaskCountsCache<TaskCounts> counts;
    private final LimitOperations limits;

    /**
     * Runs the commands for all tasks of a name, one at a time. Each command is queued with a new object as its key, so
     * no two commands share a result. Reads have their own queue, so that polling clients cannot lock out a command.
     */
    private final RequestQueue bulkCommands = new RequestQueue();

    public DurableTaskOperations(TaskManager manager) {
        this.manager = manager;
        this.counts = new TaskCountsCache<>(manager::counts, System::nanoTime);
        this.limits = new LimitOperations(manager, counts);
    }

    LimitOperations limits() {
        return limits;
    }

    BatchOperations batches() {
        return new BatchOperations(manager, this);
    }

    /**
     * The counts of durable tasks and one page of tasks, newest first.
     *
     * @param counts the number of tasks by state
     * @param byTask the non-zero counts by task name and state
     * @param countCap a count of one name and state that has this value means "at least this many"
     * @param oldestDue how long the oldest due task without a limit has waited; null if no such task is due
     * @param paused the names of paused tasks
     * @param unrunnable waiting tasks that no member of the cluster can execute
     * @param failures the unresolved failures, by task name
     * @param unreadable the number of corrupt records that were quarantined, which means marked so that they block
     *     no other task
     * @param superseded the number of results that this node dropped because the task was reassigned or already
     *     finished
     * @param tasks the page
     * @param next the value of {@code after} for the next page; null on the last page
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

    /**
     * One task, without its arguments and result.
     *
     * @param key the idempotency key
     * @param taskKey the start of the {@link org.hatask.TaskKey} argument
     * @param haltsKey whether the later tasks of that key wait until an operator retries or cancels this task
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record DurableTaskInfo(
            String id,
            String task,
            TaskState state,
            Instant submittedAt,
            String submittedBy,
            @Nullable String key,
            @Nullable String taskKey,
            int priority,
            boolean haltsKey,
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
     * The response to an operator command.
     *
     * @param message the result as a sentence
     * @param task the changed task; null unless the command addressed one task
     * @param changed the number of changed tasks; null unless the command addressed all tasks of a name
     * @param more whether more tasks may match, so that the command should be repeated; null if {@code changed} is
     *     null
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
     * Returns a {@link DurableOverview} or an error response.
     *
     * @param state comma-separated state names; null for all states
     * @param limit the page size; null for {@value #DEFAULT_PAGE_SIZE}
     */
    @Nullable
    Object overview(@Nullable String task, @Nullable String state, @Nullable String after, @Nullable Integer limit) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        TaskQuery query;
        try {
            query = new TaskQuery(
                    task, states(TaskState.class, state), position(after), limit == null ? DEFAULT_PAGE_SIZE : limit);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        }
        return read(query, () -> {
            List<TaskRecord> page = manager.list(query);
            TaskCounts taskCounts = counts.get();
            return new DurableOverview(
                    taskCounts.byState(),
                    taskCounts.byTask(),
                    TaskCounts.CAP,
                    taskCounts.oldestDue(name -> !manager.isLimited(name)),
                    manager.paused(),
                    manager.unrunnable(),
                    manager.failures(),
                    taskCounts.unreadable(),
                    manager.supersededOutcomes(),
                    page.stream().map(this::toInfo).toList(),
                    next(query, page));
        });
    }

    static TaskQuery.@Nullable Position position(@Nullable String after) {
        return after == null || after.isBlank() ? null : TaskQuery.Position.parse(after.strip());
    }

    /** Returns the value of {@code after} for the next page, or null on the last page. */
    static @Nullable String next(TaskQuery query, List<TaskRecord> page) {
        return page.size() < query.atMost()
                ? null
                : TaskQuery.Position.of(page.get(page.size() - 1)).toString();
    }

    static <S extends Enum<S>> Set<S> states(Class<S> type, @Nullable String names) {
        Set<S> states = EnumSet.noneOf(type);
        if (names != null && !names.isBlank()) {
            for (String name : names.split(",")) {
                states.add(EnumSet.allOf(type).stream()
                        .filter(state -> state.name().equalsIgnoreCase(name.strip()))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException(
                                "'state' must be one or more of " + EnumSet.allOf(type) + ".")));
            }
        }
        return states;
    }

    /** Returns a {@link DurableTaskDetail}, an error response, or null if the task does not exist. */
    @Nullable
    Object detail(String id) {
        return manager.isRunning()
                ? read(
                        List.of("detail", id),
                        () -> manager.summary(id).map(this::toDetail).orElse(null))
                : errorResponse(404, manager.notRunningReason());
    }

    /**
     * Executes an operator command for durable tasks. The status is 200 on success, 400 for an invalid request, 404
     * for an unknown task, 409 if the task's state does not allow the command, and 503 if the store is unavailable.
     */
    WebEndpointResponse<Object> command(
            String by, @Nullable String action, @Nullable String id, @Nullable String task, @Nullable String state) {
        // Handled before the check for a running manager, because a scheduled run can also fail without a task store.
        if ("dismiss".equalsIgnoreCase(action) && id == null && state == null && task != null && !task.isBlank()) {
            return response(mapStoreErrors(() -> bulkCommands.run(new Object(), () -> dismissAll(by, task.strip()))));
        }
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        String verb = action == null ? "" : action.toLowerCase(Locale.ROOT);
        return switch (verb) {
            case "cancel", "retry" -> cancelOrRetry(by, verb, id, task, state);
            case "dismiss" ->
                id == null || id.isBlank() || task != null || state != null
                        ? errorResponse(
                                400,
                                "Specify either 'id', to dismiss the failure of one task, or 'task', to dismiss all "
                                        + "failures of that name.")
                        : response(mapStoreErrors(() -> dismiss(by, id.strip())));
            case "pause", "resume" ->
                task == null || task.isBlank()
                        ? errorResponse(400, "'task' must be the name of the task to " + verb + ".")
                        : response(mapStoreErrors(() -> pauseOrResume(by, verb, task.strip())));
            default -> errorResponse(400, "'action' must be one of cancel, retry, dismiss, pause, resume.");
        };
    }

    /**
     * The response to an operator command for a schedule.
     *
     * @param schedule the schedule after the command
     */
    public record ScheduleResponse(String message, HaSchedule schedule) {}

    /**
     * Returns the schedules with their next and last runs, and the names of the paused tasks.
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

    /** Executes an operator command for a schedule. The status codes are those of {@link #command}. */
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
        String verb = action == null ? "" : action.toLowerCase(Locale.ROOT);
        if (task == null || task.isBlank()) {
            return errorResponse(400, "'task' must be the name of the scheduled task.");
        }
        // The empty id selects the schedule that @Scheduled declares. Pause, resume and dismiss then apply to the whole
        // task.
        String schedule = id == null ? "" : id;
        return switch (verb) {
            case "pause", "resume" ->
                schedule.isEmpty()
                        ? command(by, verb, null, task, null)
                        : updateSchedule(
                                by,
                                verb + " of " + schedule,
                                task,
                                () -> manager.schedules().pause(task, schedule, verb.equals("pause")),
                                () -> "This schedule is " + verb + "d. The task's other schedules are unchanged.");
            case "run" -> run(by, task, schedule, time);
            case "dismiss" ->
                schedule.isEmpty()
                        ? command(by, verb, null, task, null)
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
                            "'cron' must be an expression such as 0 30 2 * * *, and 'zone' a time zone such as "
                                    + "Europe/Berlin: " + e.getMessage() + ".");
                }
                yield updateSchedule(
                        by,
                        verb + " to " + timing,
                        task,
                        () -> manager.schedules().override(task, schedule, timing),
                        () -> "The new timing applies to the whole cluster until you send the command restore.");
            }
            case "restore" ->
                updateSchedule(
                        by,
                        verb,
                        task,
                        () -> manager.schedules().override(task, schedule, null),
                        () -> "The schedule uses the timing that the application declares.");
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
                            : "The run starts as soon as a node has a free slot.");
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        } catch (IllegalStateException e) {
            return errorResponse(409, String.valueOf(e.getMessage()));
        }
    }

    private static WebEndpointResponse<Object> updateSchedule(
            String by, String verb, String task, Supplier<Optional<HaSchedule>> update, Supplier<String> message) {
        return response(mapStoreErrors(() -> update.get()
                .<Object>map(schedule -> {
                    log.info("Schedule '{}': {} requested by {}", sanitize(task), sanitize(verb), sanitize(by));
                    return new ScheduleResponse(message.get(), schedule);
                })
                .orElseGet(() -> errorResponse(404, "There is no such schedule."))));
    }

    private WebEndpointResponse<Object> cancelOrRetry(
            String by, String verb, @Nullable String id, @Nullable String task, @Nullable String state) {
        if (id != null && task == null && state == null && !id.isBlank()) {
            return response(mapStoreErrors(() -> cancelOrRetryOne(by, verb, id.strip())));
        }
        // An empty id is a mistake and must not select all tasks of the name.
        if (id != null || task == null || task.isBlank()) {
            return errorResponse(
                    400,
                    "Specify either 'id', the id of the task to " + verb + ", or 'task', to " + verb
                            + " all tasks of that name, optionally filtered by 'state'.");
        }
        Set<TaskState> allowed = verb.equals("cancel") ? CANCELLABLE : RETRIABLE;
        Set<TaskState> states;
        try {
            states = states(TaskState.class, state);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        }
        if (!allowed.containsAll(states)) {
            return errorResponse(400, "'state' must be one or more of " + allowed + " to " + verb + ".");
        }
        // Cancelling a FAILED task resolves its failure and releases its key, so the operator must name that state.
        Set<TaskState> selected = !states.isEmpty() ? states : verb.equals("cancel") ? UNFINISHED : RETRIABLE;
        return response(mapStoreErrors(
                () -> bulkCommands.run(new Object(), () -> cancelOrRetryAll(by, verb, task.strip(), selected))));
    }

    private Object cancelOrRetryAll(String by, String verb, String task, Set<TaskState> states) {
        TaskManager.BulkResult result = verb.equals("cancel")
                ? manager.cancelAll(task, states, MAX_TASKS_PER_COMMAND)
                : manager.retryAll(task, states, MAX_TASKS_PER_COMMAND);
        log.info(
                "Operator command changed {} durable tasks '{}' that were {}: {} requested by {}",
                result.changed(),
                sanitize(task),
                states,
                verb,
                sanitize(by));
        return new CommandResponse(
                (verb.equals("cancel") ? "Cancelled or asked to stop: " : "Queued for retry: ") + result.changed() + "."
                        + (result.more() ? " There may be more: repeat the command." : ""),
                null,
                result.changed(),
                result.more());
    }

    private Object cancelOrRetryOne(String by, String verb, String id) {
        Optional<String> unreleased = manager.explainUnreleased(id);
        if (unreleased.isPresent()) {
            return errorResponse(409, unreleased.get());
        }
        Optional<TaskRecord> before = manager.find(id);
        if (before.isEmpty()) {
            return errorResponse(404, "There is no task with this id.");
        }
        Optional<TaskRecord> changed = verb.equals("cancel") ? manager.cancel(id) : manager.retry(id);
        if (changed.isEmpty()) {
            return errorResponse(
                    409,
                    "The task is "
                            + manager.find(id).orElse(before.get()).state() + ": "
                            + (verb.equals("cancel")
                                    ? "a finished task cannot be cancelled, unless it has an unresolved failure."
                                    : "only a FAILED or PARKED task can be retried."));
        }
        TaskRecord changedTask = changed.get();
        log.info("Durable task {}: {} requested by {}", changedTask, verb, sanitize(by));
        return new CommandResponse(
                changedTask.cancelRequested()
                        ? "The attempt on node " + changedTask.view().node() + " was asked to stop."
                        : "The task is now " + changedTask.state() + ".",
                toInfo(changedTask));
    }

    private Object dismiss(String by, String id) {
        Optional<TaskRecord> dismissed = manager.dismiss(id);
        if (dismissed.isEmpty()) {
            return manager.summary(id)
                    .map(task -> errorResponse(
                            409,
                            manager.haltsKey(task)
                                    ? "The task halts its ordered key. Retry the task, or cancel it so that the key continues without it."
                                    : "The task has no unresolved failure."))
                    .orElseGet(() -> errorResponse(404, "There is no task with this id."));
        }
        log.info("The failure of task {} was dismissed by {}", dismissed.get(), sanitize(by));
        return new CommandResponse("The failure is dismissed.", toInfo(dismissed.get()));
    }

    private Object dismissAll(String by, String task) {
        TaskManager.BulkResult result = manager.dismissAll(task, MAX_TASKS_PER_COMMAND);
        log.info("{} failures of task '{}' were dismissed by {}", result.changed(), sanitize(task), sanitize(by));
        return new CommandResponse(
                "Dismissed: " + result.changed() + "."
                        + (manager.haltedKeys().stream()
                                        .anyMatch(halted -> halted.task().equals(task))
                                ? " Failures that halt an ordered key stay: retry or cancel these tasks."
                                : "")
                        + (result.more() ? " There may be more: repeat the command." : ""),
                null,
                result.changed(),
                result.more());
    }

    private Object pauseOrResume(String by, String verb, String task) {
        if (verb.equals("pause")) {
            if (!manager.isKnown(task)) {
                return errorResponse(
                        404,
                        "No node has a task '" + task + "', and no task of this name is waiting. Durable tasks are "
                                + String.join(", ", manager.names()) + ".");
            }
            manager.pause(task);
        } else {
            manager.resume(task);
        }
        log.info("Durable task '{}': {} requested by {}", sanitize(task), verb, sanitize(by));
        Set<String> paused = manager.paused();
        return new CommandResponse(paused.isEmpty() ? "Nothing is paused now." : "Paused now: " + paused + ".", null);
    }

    /** Shortens user input to one line, so that the input cannot forge log entries. */
    static String sanitize(String input) {
        return OneLine.of(input, MAX_LOGGED_LENGTH);
    }

    DurableTaskInfo toInfo(TaskRecord task) {
        String taskKey = task.flow().key();
        return new DurableTaskInfo(
                task.id(),
                task.task(),
                task.state(),
                task.submittedAt(),
                task.submittedBy(),
                task.key(),
                taskKey == null ? null : sanitize(taskKey),
                task.flow().priority(),
                manager.haltsKey(task),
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

    private DurableTaskDetail toDetail(TaskRecord task) {
        return new DurableTaskDetail(
                toInfo(task),
                task.signature(),
                task.nodeDeaths(),
                task.cancelRequested(),
                task.checkpoint() != null,
                task.attempts());
    }

    /**
     * Queues a read, so that only one request of this node reads the store at a time. Waiting requests with an equal
     * {@code requestKey} may share the result.
     */
    @Nullable
    Object read(Object requestKey, Supplier<? extends @Nullable Object> query) {
        return mapStoreErrors(() -> manager.operatorReads()
                .run(requestKey, () -> Optional.<Object>ofNullable(query.get()))
                .orElse(null));
    }

    static @Nullable Object mapStoreErrors(Supplier<? extends @Nullable Object> operation) {
        try {
            return operation.get();
        } catch (StoreUnavailableException e) {
            return errorResponse(503, String.valueOf(e.getMessage()));
        } catch (TaskStoreException e) {
            return errorResponse(500, String.valueOf(e.getMessage()));
        }
    }

    @SuppressWarnings("unchecked")
    static WebEndpointResponse<Object> response(@Nullable Object result) {
        return result instanceof WebEndpointResponse<?> response
                ? (WebEndpointResponse<Object>) response
                : new WebEndpointResponse<>(result, 200);
    }

    static WebEndpointResponse<Object> errorResponse(int status, String message) {
        return new WebEndpointResponse<>(new CommandResponse(message, null), status);
    }
}

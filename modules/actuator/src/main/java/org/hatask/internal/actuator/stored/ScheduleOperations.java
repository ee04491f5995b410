package org.hatask.internal.actuator.stored;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.hatask.internal.actuator.stored.StoreRequests.invalid;
import static org.hatask.internal.actuator.stored.StoreRequests.orConflict;
import static org.hatask.internal.actuator.stored.StoreRequests.pageSize;
import static org.hatask.internal.actuator.stored.StoreRequests.read;
import static org.hatask.internal.actuator.stored.StoreRequests.requireRunning;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.BatchStatus;
import org.hatask.HaSchedule;
import org.hatask.Timing;
import org.hatask.internal.actuator.stored.StoreRequests.RequestException;
import org.hatask.internal.definition.CronTimes;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.schedule.MissedTimes;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.ScheduleQuery;
import org.hatask.internal.durable.schedule.Schedules;
import org.hatask.internal.text.Phrases;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Implements the section {@code schedules} of {@code HaEndpoint}. An empty or missing id selects the schedule that {@code @Scheduled}
 * declares, and makes dismiss apply to the whole task. Thread-safe.
 */
public record ScheduleOperations(TaskManager manager) {

    /**
     * A schedule with the batches that its runs have started.
     *
     * @param schedule the values of the schedule, which the JSON contains directly
     * @param defaultZone the time zone of the cron expressions that have none
     * @param batches the stored batches by the index of their run in {@link HaSchedule#recentRuns}; omitted if empty
     * @param startsBatch whether each successful run starts a batch
     * @param missedTimes the times that have passed during the current pause; omitted if there are none
     */
    public record ScheduleReport(
            @JsonUnwrapped HaSchedule schedule,
            ZoneId defaultZone,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<Integer, BatchStatus> batches,
            boolean startsBatch,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            MissedTimes missedTimes) {}

    /**
     * One page of schedules.
     *
     * @param pausedTasks the names of the paused tasks
     * @param next the value of {@code after} for the next page; null on the last page
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record ScheduleList(
            List<ScheduleReport> schedules,
            Set<String> pausedTasks,
            @Nullable String next) {}

    /**
     * One schedule.
     *
     * @param record the task of the latest run that has started; null if there is none, or after its retention
     * @param failedTaskId the task to retry for the failure of the schedule, or null
     * @param recentTasks the stored tasks by the index of their run in {@link HaSchedule#recentRuns}
     */
    public record ScheduleDetail(
            ScheduleReport schedule,
            @Nullable DurableTaskDetail record,
            @Nullable String failedTaskId,
            Map<Integer, DurableTaskInfo> recentTasks) {}

    /**
     * The response to an operator command.
     *
     * @param schedule the schedule after the command
     */
    public record ScheduleResponse(String message, HaSchedule schedule) {}

    /** Returns a {@link ScheduleList}. */
    public @Nullable Object list(
            @Nullable String task,
            @Nullable String state,
            @Nullable String search,
            @Nullable String after,
            @Nullable String limit) {
        ScheduleQuery.Filter filter = switch (state == null ? null : state.toLowerCase(Locale.ROOT)) {
            case null -> ScheduleQuery.Filter.ALL;
            case "failed" -> ScheduleQuery.Filter.FAILED;
            case "paused" -> ScheduleQuery.Filter.PAUSED;
            default -> throw invalid("'state' must be failed or paused.");
        };
        ScheduleQuery query = new ScheduleQuery(
                search == null ? "" : search,
                filter,
                after == null || after.isEmpty() ? null : parsePosition(after),
                pageSize(limit));
        return read(manager, Arrays.asList("schedules", task, query), () -> {
            Schedules.SchedulePage page = manager.schedules().list(task, query);
            return new ScheduleList(
                    reports(page.views()),
                    manager.reads().paused(),
                    page.next() == null ? null : formatPosition(page.next()));
        });
    }

    /** Encodes the identity, so that a client can put it into a URL unchanged. No stored name or id contains NUL. */
    private static String formatPosition(Schedule.Identity identity) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString((identity.task() + "\0" + identity.id()).getBytes(UTF_8));
    }

    private static Schedule.Identity parsePosition(String position) {
        try {
            String[] parts = new String(Base64.getUrlDecoder().decode(position), UTF_8).split("\0", -1);
            Assert.isTrue(parts.length == 2, "A position has a name and an id");
            return new Schedule.Identity(parts[0], parts[1]);
        } catch (IllegalArgumentException e) {
            throw invalid("'after' must be the value 'next' of the previous page.");
        }
    }

    private List<ScheduleReport> reports(List<Schedules.ScheduleView> views) {
        Map<String, BatchStatus> batches = manager.batches()
                .findByParents(views.stream()
                        .flatMap(view -> view.recentRunIds().stream())
                        .toList());
        return views.stream()
                .map(view -> new ScheduleReport(
                        view.schedule(),
                        view.defaultZone(),
                        byIndex(view.recentRunIds(), batches),
                        manager.batches().startsBatch(view.schedule().task()),
                        view.missedTimes()))
                .toList();
    }

    private static <T> Map<Integer, T> byIndex(List<String> runIds, Map<String, T> byRunId) {
        Map<Integer, T> byIndex = new TreeMap<>();
        for (int i = 0; i < runIds.size(); i++) {
            T value = byRunId.get(runIds.get(i));
            if (value != null) {
                byIndex.put(i, value);
            }
        }
        return byIndex;
    }

    private @Nullable DurableTaskDetail lastRun(Schedules.ScheduleView view) {
        return Optional.ofNullable(view.lastRunId())
                .flatMap(manager.reads()::find)
                .map(run -> DurableTaskDetail.of(run, manager, false))
                .orElse(null);
    }

    private Map<Integer, DurableTaskInfo> recentTasks(Schedules.ScheduleView view) {
        List<DurableTaskInfo> tasks =
                DurableTaskInfo.listOf(manager.schedules().recentRuns(view), manager.reads(), false);
        return byIndex(
                view.recentRunIds(), tasks.stream().collect(Collectors.toMap(DurableTaskInfo::id, task -> task)));
    }

    /** Returns a {@link ScheduleDetail}, or null if the schedule does not exist. */
    public @Nullable Object detail(String task, @Nullable String id) {
        return read(
                manager,
                Arrays.asList("schedule", task, id),
                () -> manager.schedules()
                        .view(task, id == null ? "" : id)
                        .map(view -> new ScheduleDetail(
                                reports(List.of(view)).get(0), lastRun(view), view.failedRunId(), recentTasks(view)))
                        .orElse(null));
    }

    public Object command(
            @Nullable String action,
            @Nullable String task,
            @Nullable String scheduleId,
            @Nullable String cron,
            @Nullable String zone,
            @Nullable String time,
            @Nullable String skipMissed) {
        if (task == null || task.isBlank()) {
            throw invalid("'task' must be the name of the scheduled task.");
        }
        String verb = StoreRequests.verb(action);
        String id = scheduleId == null ? "" : scheduleId;
        if (skipMissed != null
                && !(verb.equals("resume") && List.of("true", "false").contains(skipMissed))) {
            throw invalid("'skipMissed' must be true or false, and belongs to the action resume.");
        }
        // Handled before the check that the manager runs stored tasks, because a scheduled run can also fail without a
        // task store.
        if (verb.equals("dismiss") && id.isEmpty() && manager.isRunning()) {
            int dismissed = manager.commands().dismissSchedules(task);
            return new DurableTaskCommands.ChunkResponse(
                    Phrases.count(dismissed, "failure was", "failures were") + " dismissed.", dismissed, 0, null, null);
        }
        requireRunning(manager);
        Schedules schedules = manager.schedules();
        return switch (verb) {
            case "pause" -> pausedOrResumed(verb, schedules.pause(task, id, true), "");
            case "resume" -> resume(task, id, Boolean.parseBoolean(skipMissed));
            case "run" -> run(task, id, time);
            case "cancel" ->
                done(
                        orConflict(() -> schedules.cancelRun(task, id)),
                        "The run is cancelled or was asked to stop. The schedule continues.");
            case "dismiss" -> done(schedules.dismiss(task, id), "The failure is dismissed.");
            case "change" -> {
                Timing timing = timing(cron, zone);
                yield done(
                        schedules.override(task, id, timing),
                        "The new timing applies to the whole cluster until you send the command restore.");
            }
            case "restore" ->
                done(schedules.override(task, id, null), "The schedule uses the timing that the application declares.");
            default -> throw invalid("'action' must be one of run, pause, resume, change, restore, dismiss, cancel.");
        };
    }

    private ScheduleResponse resume(String task, String id, boolean skipsMissed) {
        Schedules schedules = manager.schedules();
        String missed = schedules
                .view(task, id)
                .map(Schedules.ScheduleView::missedTimes)
                .map(times -> describe(times, skipsMissed ? 0 : times.runs()))
                .orElse("");
        return pausedOrResumed(
                "resume",
                skipsMissed
                        ? orConflict(() -> schedules.resumeWithoutMissedTimes(task, id))
                        : schedules.pause(task, id, false),
                missed);
    }

    private static String describe(MissedTimes missed, int runs) {
        Instant first = missed.first().getFirst();
        if (missed.count() == 1) {
            return "The missed time " + first + (runs == 0 ? " is skipped. " : " gets a run. ");
        }
        return "The " + (missed.hasMore() ? "more than " : "") + missed.count() + " missed times since " + first
                + (runs == 0 ? " are skipped. " : runs == 1 ? " get one run. " : " get a run each. ");
    }

    private ScheduleResponse pausedOrResumed(String verb, Optional<HaSchedule> changed, String missed) {
        HaSchedule schedule = changed.orElseThrow(() -> new RequestException(
                404,
                "There is no such schedule. To " + verb
                        + " a whole task name, send the command to the section durable."));
        String others = manager.reads().paused().contains(schedule.task())
                ? "The whole task name is paused until you resume it in the section durable."
                : "";
        return new ScheduleResponse(("This schedule is " + verb + "d. " + missed + others).strip(), schedule);
    }

    private static Timing timing(@Nullable String cron, @Nullable String zone) {
        if (cron == null || cron.isBlank()) {
            throw invalid("'cron' is missing. Give an expression such as 0 30 2 * * *.");
        }
        try {
            if (new CronTimes(cron, null).next(ZonedDateTime.now(ZoneOffset.UTC)) == null) {
                throw invalid("'cron' matches no date. To stop the schedule, pause it.");
            }
            return new TimingValue(cron, zone == null ? null : ZoneId.of(zone), null, null);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw invalid(
                    "'cron' must be an expression such as 0 30 2 * * *, and 'zone' a time zone such as Europe/Berlin: "
                            + e.getMessage());
        }
    }

    private ScheduleResponse run(String task, String id, @Nullable String time) {
        try {
            Instant scheduled =
                    time == null ? null : ZonedDateTime.parse(time.strip()).toInstant();
            return done(orConflict(() -> manager.schedules().run(task, id, scheduled)), describeStart(task));
        } catch (DateTimeException e) {
            throw invalid(
                    "'scheduledTime' must be a past time with an offset, such as 2026-03-01T02:00:00Z or 2026-03-01T03:00+01:00.");
        } catch (IllegalArgumentException e) {
            throw invalid(e.getMessage());
        }
    }

    private String describeStart(String task) {
        if (manager.reads().paused().contains(task)) {
            return "The task is paused. The run starts after you resume it.";
        }
        return manager.batches().startsBatch(task)
                ? "The run starts as soon as the batch of the previous run has finished and a node has a free slot."
                : "The run starts as soon as a node has a free slot.";
    }

    private static ScheduleResponse done(Optional<HaSchedule> changed, String message) {
        HaSchedule schedule = changed.orElseThrow(() -> new RequestException(404, "There is no such schedule."));
        return new ScheduleResponse(message, schedule);
    }
}

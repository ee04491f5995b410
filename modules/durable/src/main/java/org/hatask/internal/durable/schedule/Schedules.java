package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.HaSchedule;
import org.hatask.HaTaskRejectedException;
import org.hatask.Misfire;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.Timing;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.ScheduleStore.Change;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.execute.StoredContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the stored schedules, for the application and for operators. A result is empty if there is no such schedule.
 * A change joins the transaction of the caller if the store can. Thread-safe; all state is in the store.
 */
public final class Schedules {

    private static final Logger log = LoggerFactory.getLogger(Schedules.class);

    private final TaskStore tasks;
    private final ScheduleStore store;
    private final SchedulingNode node;
    private final Scheduler scheduler;
    private final Runnable pollSoon;

    /**
     * A schedule with the ids of its tasks.
     *
     * @param defaultZone the time zone of the cron expressions that have none
     * @param recentRunIds the task for each index of {@link HaSchedule#recentRuns}
     * @param lastRunId the task of {@link HaSchedule#last}, or null
     * @param failedRunId the task of {@link HaSchedule#failedAt} if it can be retried now, or null
     * @param missedTimes the times that have passed during the current pause; null if there are none
     */
    public record ScheduleView(
            HaSchedule schedule,
            ZoneId defaultZone,
            List<String> recentRunIds,
            @Nullable String lastRunId,
            @Nullable String failedRunId,
            @Nullable MissedTimes missedTimes) {}

    /**
     * One page of schedules.
     *
     * @param next the identity after which the next page starts; null if this page is not full
     */
    public record SchedulePage(List<ScheduleView> views, Schedule.@Nullable Identity next) {}

    Schedules(TaskStore tasks, ScheduleStore store, SchedulingNode node, Scheduler scheduler, Runnable pollSoon) {
        this.tasks = tasks;
        this.store = store;
        this.node = node;
        this.scheduler = scheduler;
        this.pollSoon = pollSoon;
    }

    /** Returns the {@link RunTemplate#context} for a put by the current thread. */
    public String captureContext(TaskDefinition task) {
        return StoredContext.stamp(node.callerContext().captureValues(task.name()));
    }

    /**
     * Stores a schedule, or changes the schedule with the same id. Writes nothing if the schedule is unchanged.
     *
     * @param context the result of {@link #captureContext}
     */
    public HaSchedule put(CheckedCall call, String context, String id, Timing timing) {
        Schedule wanted = newSchedule(call, context, id, timing);
        Optional<Schedule> stored = findActive(call.task().name(), id);
        Function<Schedule, Optional<Change>> rule = existing -> Optional.of(new Change(replace(existing, wanted)));
        Supplier<Optional<Change>> insert = () -> store.insertAndFind(wanted)
                // The row may be that of a removed schedule, or of a concurrent put.
                .filter(row -> replace(row, wanted).equals(row))
                .map(Change::new)
                .or(() -> store.change(wanted.identity(), rule));
        // The first try finds no row if the schedule was removed, and a node has just deleted it.
        Change change = (stored.isEmpty() ? insert.get() : store.changeFound(wanted.identity(), rule))
                .or(insert)
                .orElseThrow(() -> notChanged(wanted.identity()));
        requireNoConflict(change.schedule(), wanted);
        if (stored.isPresent() && !replace(stored.get(), wanted).equals(stored.get())) {
            Schedule.Identity identity = wanted.identity();
            afterCommit(() -> log.info("Schedule {} now has this timing: {}", identity, timing));
        }
        return afterChange(change);
    }

    /** Returns the result that {@link #put} will have, and writes nothing. */
    public HaSchedule preview(CheckedCall call, String context, String id, Timing timing) {
        Schedule wanted = newSchedule(call, context, id, timing);
        Optional<Schedule> stored = findActive(call.task().name(), id);
        stored.ifPresent(existing -> requireNoConflict(existing, wanted));
        return withRuns(stored.map(existing -> replace(existing, wanted)).orElse(wanted))
                .value();
    }

    private Schedule newSchedule(CheckedCall call, String context, String id, Timing timing) {
        Instant now = tasks.now();
        TaskDefinition task = call.task();
        Schedule.Identity identity = new Schedule.Identity(task.name(), id);
        RunTemplate template = RunTemplate.of(node.registry(), task, call.arguments(), context, call.taskKey());
        tasks.requireStorable(template.toTask("", identity, now, now, ""));
        Timetable times = Timetable.create(List.of(timing), now, null);
        return Schedule.create(identity, now, times, task.schedule().misfire(), template)
                .withFirstTime(now);
    }

    private Optional<String> findConflict(Schedule existing, Schedule wanted) {
        return node.callerContext()
                .findValueConflict(
                        wanted.template().values(), existing.template().values());
    }

    private void requireNoConflict(Schedule existing, Schedule wanted) {
        findConflict(existing, wanted).ifPresent(value -> {
            throw new HaTaskRejectedException(
                    "Schedule " + wanted.identity() + " is not changed, because " + value + " differs from the stored"
                            + " one. Put the value, such as the tenant, into the id. To change the value, call"
                            + " remove(…) first. If it only identifies a request, pass it in the MDC with Micrometer's"
                            + " Slf4jThreadLocalAccessor instead, or leave it out of equals().",
                    wanted.identity().task(),
                    null);
        });
    }

    /**
     * Applies the wanted settings, unless their values conflict with the stored ones: a rule of the store must not throw. A removed
     * schedule starts anew, but waits for its last run and repeats no time.
     */
    private Schedule replace(Schedule existing, Schedule wanted) {
        Instant now = wanted.createdAt();
        if (existing.isActive()) {
            if (findConflict(existing, wanted).isPresent()) {
                return existing;
            }
            // A put during the application's startup has no tenant, and must not erase the stored one.
            String values = node.callerContext()
                    .merge(
                            existing.identity().task(),
                            wanted.template().values(),
                            existing.template().values());
            RunTemplate template = wanted.template().withValues(values);
            return existing.withSettings(wanted.timetable().timings(), wanted.misfire(), template, now);
        }
        RunHistory before = existing.history();
        return wanted.inPlaceOf(existing)
                .withRun(existing.run())
                .withLastRunFor(before.lastRunFor(), now)
                .edit(draft -> draft.history = draft.history.withFailedRun(before.failedRunId()));
    }

    /**
     * Ends a schedule that {@link #put} has stored, and returns whether there was one. The scheduler deletes the row at {@link
     * Schedule#dueAt}.
     */
    public boolean remove(String task, String id) {
        Consumer<Schedule.Draft> end = draft -> {
            draft.endedAt = tasks.now();
            draft.run = draft.run == null ? null : draft.run.asRemoved();
        };
        return change(task, id, schedule -> new Change(schedule.edit(end)))
                .map(this::afterChange)
                .isPresent();
    }

    /**
     * Starts an additional run. Without a time, a run that waits continues now instead.
     *
     * @param time the scheduled time of the run; null for now
     * @throws IllegalArgumentException if the time is in the future
     * @throws IllegalStateException if another run is in progress or waits to start, or a run for this time has an unresolved failure
     */
    public Optional<HaSchedule> run(String task, String id, @Nullable Instant time) {
        Instant now = tasks.now();
        if (time != null && time.isAfter(now)) {
            throw new IllegalArgumentException("The time " + time + " is in the future; the current time is " + now
                    + ". Give a past time, or omit the time.");
        }
        Map<String, TaskRecord> runs =
                scheduler.findRuns(findActive(task, id).stream().toList());
        if (time != null) {
            ScheduledRun wanted = new ScheduledRun(id, time);
            failedRuns(task).filter(run -> wanted.equals(run.schedule())).forEach(run -> {
                throw new IllegalStateException("The run for " + time + " has failed, and a second run for that time"
                        + " could do the work twice. Retry task " + run.id() + " instead.");
            });
        }
        Optional<Change> change = change(task, id, schedule -> scheduler.extraRun(schedule, runs, time));
        if (change.isPresent() && change.get().newTasks().isEmpty()) {
            Schedule schedule = change.get().schedule();
            TaskRecord run = runs.get(Objects.requireNonNull(schedule.run()).id());
            boolean cannotStart = run != null && (!run.isWaiting() || schedule.holdsUntilResume(run));
            if (time != null || schedule.hasRemovedRun() || cannotStart) {
                throw overlap(task, run);
            }
        }
        return change.map(this::afterChange);
    }

    private IllegalStateException overlap(String task, @Nullable TaskRecord run) {
        String waits = tasks.paused().contains(task) ? "waits until the task is resumed" : "waits to start";
        String subject = run == null ? "Another run " : "The run for " + RunHistory.scheduledFor(run) + " ";
        return new IllegalStateException(subject + (run == null || run.isWaiting() ? waits : "is in progress")
                + ", and runs do not overlap. Try again when that run has finished.");
    }

    /**
     * Cancels the current run. The schedule continues with its next time.
     *
     * @throws IllegalStateException if no run is in progress
     */
    public Optional<HaSchedule> cancelRun(String task, String id) {
        return findSettled(task, id).map(schedule -> {
            if (schedule.run() == null) {
                throw new IllegalStateException("No run is in progress. To prevent the next run, pause the schedule.");
            }
            write(schedule.run().id(), run -> run.state().isOpen() ? Transitions.cancel(run, tasks.now()) : run);
            return afterChange(new Change(schedule));
        });
    }

    private boolean write(String runId, UnaryOperator<TaskRecord> rule) {
        Optional<TaskRecord> changed = tasks.change(runId, rule).map(TaskChange::after);
        changed.ifPresent(node.onChanged());
        return changed.isPresent();
    }

    /** Dismisses the unresolved failure of one schedule, if it has one. */
    public Optional<HaSchedule> dismiss(String task, String id) {
        return findSettled(task, id).map(schedule -> {
            scheduler.unresolvedFailure(schedule).ifPresent(run -> write(run.id(), scheduler::resolve));
            return withRuns(schedule).value();
        });
    }

    /** Dismisses the failed runs of all schedules of a task, and returns their number. */
    public int dismissAll(String task) {
        return (int) failedRuns(task)
                .filter(run -> write(run.id(), scheduler::resolve))
                .count();
    }

    /** Returns all runs with an unresolved failure, also those that their schedules no longer refer to. */
    private Stream<TaskRecord> failedRuns(String task) {
        List<String> ids = tasks.failedRuns(task, Integer.MAX_VALUE).stream()
                .map(FailedRun::id)
                .toList();
        return Chunks.of(ids, TaskQuery.MAX).stream()
                .flatMap(chunk -> tasks.summaries(chunk).stream())
                .filter(run -> run.schedule() != null);
    }

    /**
     * Returns the ids of the failed runs among these tasks that another run or the removal of their schedule has superseded. The store
     * does not record who has resolved a failure, so a run that an operator has dismissed also counts as superseded after the next run.
     */
    public Set<String> superseded(List<TaskRecord> candidates) {
        Map<Schedule.Identity, List<String>> resolved = new HashMap<>();
        for (TaskRecord run : candidates) {
            if (run.schedule() != null && run.state() == TaskState.FAILED && run.failedAt() == null) {
                Schedule.Identity identity =
                        new Schedule.Identity(run.task(), run.schedule().scheduleId());
                resolved.computeIfAbsent(identity, _ -> new ArrayList<>()).add(run.id());
            }
        }
        Map<Schedule.Identity, Schedule> rows = Chunks.of(List.copyOf(resolved.keySet()), Scheduler.PAGE_SIZE).stream()
                .flatMap(page -> store.summaries(page).stream())
                .collect(Collectors.toMap(Schedule::identity, row -> row));
        Set<String> superseded = new HashSet<>();
        resolved.forEach((identity, ids) -> {
            Schedule row = rows.get(identity);
            ids.stream()
                    .filter(id -> row != null ? row.supersedes(id) : !keepsFailures(identity.task()))
                    .forEach(superseded::add);
        });
        return superseded;
    }

    private boolean keepsFailures(String task) {
        return node.registry()
                .find(task)
                .filter(found -> found.schedule().misfire() == Misfire.RUN_ALL)
                .isPresent();
    }

    /** Returns the summaries of the tasks of the recent runs, as far as they are still stored. */
    public List<TaskRecord> recentRuns(ScheduleView view) {
        return tasks.summaries(view.recentRunIds().stream().distinct().toList());
    }

    /** Prepares the deletion of a finished task: its schedule, if any, counts the run, and then drops its copy of the run's error. */
    public void forgetRun(TaskRecord run) {
        if (run.schedule() == null) {
            return;
        }
        Schedule.Identity identity =
                new Schedule.Identity(run.task(), run.schedule().scheduleId());
        Consumer<Schedule.Draft> forget = draft -> draft.history = draft.history.without(run.id());
        Optional<Schedule.CurrentRun> current = scheduler
                .settle(identity)
                .flatMap(row -> store.change(row.identity(), locked -> Optional.of(new Change(locked.edit(forget)))))
                .map(change -> change.schedule().run());
        if (current.isPresent() && current.get().id().equals(run.id())) {
            throw notChanged(identity);
        }
    }

    /** Overrides the timings of the application, or with null restores them. */
    public Optional<HaSchedule> override(String task, String id, @Nullable Timing timing) {
        return change(task, id, schedule -> new Change(schedule.withOverride(timing, tasks.now())))
                .map(this::afterChange);
    }

    /** Pauses or resumes one schedule. A run in progress finishes, and the times that pass during the pause are missed times. */
    public Optional<HaSchedule> pause(String task, String id, boolean pause) {
        return change(task, id, schedule -> new Change(schedule.edit(draft -> draft.paused = pause)))
                .map(this::afterChange);
    }

    /**
     * Resumes a schedule, and drops the times that have passed. Drops nothing unless the schedule or its task name is paused.
     *
     * @throws IllegalStateException if it is not known whether the run for the first of these times has started
     */
    public Optional<HaSchedule> resumeWithoutMissedTimes(String task, String id) {
        Instant now = tasks.now();
        boolean isNamePaused = tasks.paused().contains(task);
        Map<String, TaskRecord> runs =
                scheduler.findRuns(findSettled(task, id).stream().toList());
        Function<Schedule, Optional<TaskRecord>> runOf =
                row -> Optional.ofNullable(row.run()).map(run -> runs.get(run.id()));
        Predicate<Schedule> isPaused = row -> row.paused() || isNamePaused;
        Predicate<Schedule> hasUnknownRun = isPaused.and(
                row -> row.hasRun(Schedule.RunKind.PLANNED) && runOf.apply(row).isEmpty());
        Optional<Change> change = change(task, id, row -> {
            Schedule skipped =
                    isPaused.test(row) ? MissedTimes.skip(row, runOf.apply(row).orElse(null), now) : row;
            return new Change(hasUnknownRun.test(row) ? row : skipped.edit(draft -> draft.paused = false));
        });
        if (change.map(Change::schedule).filter(hasUnknownRun).isPresent()) {
            throw new IllegalStateException(
                    "Nothing was changed, because the current run has just been stored or cannot be read. Try again.");
        }
        return change.map(this::afterChange);
    }

    /** Changes an active schedule, also one that only the transaction of the caller can read. */
    private Optional<Change> change(String task, String id, Function<Schedule, Change> rule) {
        Schedule.Identity identity = new Schedule.Identity(task, id);
        scheduler.settle(identity);
        return store.change(
                identity, row -> Optional.of(row).filter(Schedule::isActive).map(rule));
    }

    /** Announces the runs and cancels an outdated one as soon as the change is committed. Returns the changed schedule. */
    private HaSchedule afterChange(Change change) {
        // The action keeps no arguments, because a transaction may change many schedules.
        Schedule.Identity identity = change.schedule().identity();
        Instant canAwaitPollUntil = Scheduler.canAwaitPollUntil(change.schedule());
        List<TaskRecord> runs = Stream.concat(
                        change.newTasks().stream(),
                        change.changedTasks().stream().map(TaskChange::after))
                .map(TaskRecord::summary)
                .toList();
        CompletableFuture<Optional<Schedule>> settled = new CompletableFuture<>();
        afterCommit(() -> {
            runs.forEach(node.onChanged());
            try {
                if (tasks.now().isBefore(canAwaitPollUntil)) {
                    return;
                }
                settled.complete(scheduler.settle(identity));
            } catch (TaskStoreException e) {
                log.debug("The run of a changed schedule could not be checked. The next poll checks it", e);
            }
            pollSoon.run();
        });
        settled.complete(Optional.empty()); // Has an effect only if the action waits for a commit.
        return withRuns(settled.join().orElse(change.schedule())).value();
    }

    private static void afterCommit(Runnable action) {
        Transaction.afterJoinedWrite(() -> "the change of a schedule", action, reason -> {});
    }

    private static TaskStoreException notChanged(Schedule.Identity identity) {
        return new TaskStoreException(
                "Schedule " + identity
                        + " was not changed, because other nodes keep changing it, or this node cannot read it."
                        + " Check the log for a corrupt row or a missing encryption key, and try again.",
                null);
    }

    public Optional<HaSchedule> find(String task, String id) {
        return findActive(task, id).map(row -> withRuns(row).value());
    }

    /** Returns how long the recent successful runs of the task's schedule took, if they needed only one attempt. */
    public List<Duration> recentDurations(TaskRecord task) {
        return Stream.ofNullable(task.schedule())
                .flatMap(run -> findActive(task.task(), run.scheduleId()).stream())
                .flatMap(schedule -> schedule.history().recent().stream())
                .map(RunHistory.PastRun::run)
                .filter(run -> run.attempts() == 1 && run.outcome() == HaSchedule.Outcome.SUCCEEDED)
                .map(run -> Duration.between(run.startedAt(), Objects.requireNonNull(run.endedAt())))
                .toList();
    }

    /** Finds a schedule for an operator, who also sees an ended schedule of {@code @Scheduled} while that can resume. */
    public Optional<ScheduleView> view(String task, String id) {
        return store.find(new Schedule.Identity(task, id))
                .filter(row ->
                        row.endedAt() == null || (id.isEmpty() && !row.endedAt().isBefore(resumableSince())))
                .map(row -> withRuns(row).view(tasks.now()));
    }

    private Instant resumableSince() {
        return tasks.now().minus(DeclaredSchedules.RESUMABLE_FOR);
    }

    /** Lists the schedules that {@link #view(String, String)} finds, of one task, or with null of all tasks. */
    public SchedulePage list(@Nullable String task, ScheduleQuery query) {
        List<Schedule> rows = store.list(
                task, new ScheduleQuery(query.text(), query.filter(), query.after(), query.atMost(), resumableSince()));
        return new SchedulePage(
                withRuns(rows).stream().map(row -> row.view(tasks.now())).toList(),
                rows.size() < query.atMost() ? null : rows.get(rows.size() - 1).identity());
    }

    /** Returns a page for {@link org.hatask.HaSchedules#list}. */
    public List<HaSchedule> list(@Nullable String task, @Nullable HaSchedule after, int atMost) {
        Schedule.Identity position = after == null ? null : new Schedule.Identity(after.task(), after.id());
        List<Schedule> page = new ArrayList<>();
        // A read leaves out the corrupt rows that it finds, so a short result is not yet the end.
        while (page.size() < atMost) {
            List<Schedule> rows =
                    store.list(task, new ScheduleQuery("", ScheduleQuery.Filter.ALL, position, atMost + 1));
            if (rows.isEmpty()) {
                break;
            }
            rows.stream().limit(atMost - page.size()).forEach(page::add);
            position = rows.get(rows.size() - 1).identity();
        }
        return withRuns(page).stream().map(ScheduleWithRuns::value).toList();
    }

    private Optional<Schedule> findSettled(String task, String id) {
        return findActive(task, id).flatMap(row -> scheduler.settle(row.identity()));
    }

    private Optional<Schedule> findActive(String task, String id) {
        return store.find(new Schedule.Identity(task, id)).filter(Schedule::isActive);
    }

    private ScheduleWithRuns withRuns(Schedule schedule) {
        return withRuns(List.of(schedule)).getFirst();
    }

    private List<ScheduleWithRuns> withRuns(List<Schedule> schedules) {
        Map<String, TaskRecord> runs =
                scheduler.summaries(schedules.stream().flatMap(Schedule::runIds).toList());
        Set<String> pausedTasks = tasks.paused();
        return schedules.stream()
                .map(schedule -> ScheduleWithRuns.of(schedule, runs, pausedTasks))
                .toList();
    }
}

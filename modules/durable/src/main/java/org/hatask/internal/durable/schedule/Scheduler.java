package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.definition.CronTimes.NoProgressException;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.ScheduleStore.Change;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Submits the run of each due schedule, and advances the schedule when that task has finished. Every node does this. A run is inserted in
 * the transaction that stores its id in the schedule, so the lock of the row and its version let only one node submit it. The changes of a
 * page of schedules share their reads and one transaction.
 *
 * <p>One thread calls {@link #poll} and owns its position and the postponed work. The other methods are thread-safe.
 */
final class Scheduler {

    private static final Logger log = LoggerFactory.getLogger(Scheduler.class);

    static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** How far a poll looks ahead after an empty page, so that no schedule becomes due while the polls sleep. */
    private static final Duration LOOK_AHEAD = Job.SLEEP_INTERVAL.plus(POLL_INTERVAL);

    /** Not a whole minute, or each check could fall into a run of a schedule that runs every minute. */
    private static final int MAX_SECONDS_BETWEEN_CHECKS = 53;

    static final int PAGE_SIZE = 100;

    /** How many full pages of due runs may be submitted before the finished runs are ended. */
    static final int MAX_PAGES_AHEAD = 10;

    final MissedRuns missedRuns;

    private final TaskStore tasks;
    private final ScheduleStore store;
    private final SchedulingNode node;
    private final DeclaredSchedules declared;

    /** The schedules whose runs wait to be ended. */
    private final Set<Schedule.Identity> toEnd = new LinkedHashSet<>();

    private int pagesAhead;
    private String lastRunId = "";
    private boolean hasFoundSchedules;

    /** From when a whole page of schedules is due; null if the last read has found less than a page. */
    private @Nullable Instant pageDueAt;

    Scheduler(TaskStore tasks, ScheduleStore store, SchedulingNode node, DeclaredSchedules declared) {
        this.tasks = tasks;
        this.store = store;
        this.node = node;
        this.declared = declared;
        missedRuns = new MissedRuns(node.events());
    }

    /**
     * Submits a page of due runs. Also checks a page of unfinished runs, because a node may die between the end of a run and the change of
     * its schedule.
     *
     * @param finished the schedules whose runs this node has finished or refused to start since the last poll
     * @return the time until the next poll
     */
    Duration poll(Collection<Schedule.Identity> finished) {
        missedRuns.logSummaryIfDue(tasks.now());
        toEnd.addAll(finished);
        Set<Schedule.Identity> due = new LinkedHashSet<>();
        Instant nextPoll = isPageDue() ? tasks.now() : findWork(due);
        boolean changed = isPageDue() ? advanceDueFirst() : advanceInPages(withEnds(due, identity -> true));
        // If another node was first with all changes, that node continues with the next page.
        return changed || !nextPoll.isAfter(tasks.now()) ? Duration.ZERO : Duration.between(tasks.now(), nextPoll);
    }

    private boolean isPageDue() {
        return pageDueAt != null && !pageDueAt.isAfter(tasks.now());
    }

    /** Adds a page of due schedules to the set, and those of a page of runs that need an end to {@link #toEnd}. Returns when to poll next. */
    private Instant findWork(Set<Schedule.Identity> due) {
        Instant nextPoll = tasks.now().plus(POLL_INTERVAL);
        Instant until = hasFoundSchedules ? nextPoll : tasks.now().plus(LOOK_AHEAD);
        List<Schedule> page = store.poll(until, lastRunId, PAGE_SIZE);
        hasFoundSchedules = !page.isEmpty() || !toEnd.isEmpty();
        List<String> runIds = page.stream()
                .flatMap(schedule -> Stream.ofNullable(schedule.run()))
                .map(Schedule.CurrentRun::id)
                .toList();
        lastRunId = runIds.size() < PAGE_SIZE ? "" : Collections.max(runIds);
        List<Instant> dueTimes = page.stream()
                .flatMap(schedule -> Stream.ofNullable(schedule.dueAt()))
                .toList();
        pageDueAt = dueTimes.size() < PAGE_SIZE ? null : Collections.max(dueTimes);
        Map<String, TaskRecord> runs = summaries(runIds);
        for (Schedule schedule : page) {
            Instant dueAt = schedule.dueAt();
            if (dueAt != null && dueAt.isAfter(tasks.now())) {
                nextPoll = StoredTimes.earlier(nextPoll, dueAt);
            } else if (needsChange(schedule, runs)
                    && (runIds.size() < PAGE_SIZE || !hasJustFinishedElsewhere(schedule, runs))) {
                (schedule.run() == null ? due : toEnd).add(schedule.identity());
            }
        }
        return nextPoll;
    }

    /**
     * Submits a page of due runs that no other node has locked, so that the nodes share the pages. While whole pages are due, the ends wait
     * for a later poll, so that the runs start sooner and more ends share a transaction. Returns whether this node has changed a schedule.
     */
    private boolean advanceDueFirst() {
        // Thousands of schedules may be due at once, and a @Scheduled method would miss its time behind them.
        Set<Schedule.Identity> dueMethods = store.declared().stream()
                .filter(this::isDue)
                .map(Schedule::identity)
                .collect(Collectors.toSet());
        boolean changed = advanceInPages(withEnds(dueMethods, Schedule.Identity::isDeclared));
        Set<Schedule.Identity> remaining = new LinkedHashSet<>();
        List<Change> written = submitDuePage(remaining);
        boolean isFull = remaining.size() >= PAGE_SIZE;
        for (Change change : written) {
            remaining.remove(change.schedule().identity());
            change.newTasks().forEach(node.onChanged());
        }
        changed |= advanceInPages(List.copyOf(remaining)) || !written.isEmpty();
        if (changed && isFull && ++pagesAhead < MAX_PAGES_AHEAD) {
            return true;
        }
        pagesAhead = 0;
        pageDueAt = null;
        return advanceInPages(withEnds(Set.of(), identity -> true)) || changed;
    }

    /** @param found gets all schedules of the page, also those that were not written */
    private List<Change> submitDuePage(Set<Schedule.Identity> found) {
        Instant now = tasks.now(); // The clock may access the store, which the rule must not.
        try {
            return store.changeDue(
                    now,
                    PAGE_SIZE,
                    found::add,
                    schedule -> schedule.isDeletable()
                            ? Optional.empty()
                            : Optional.of(submitRun(new Change(schedule), now)));
        } catch (StoreUnavailableException | SchemaException e) {
            throw e;
        } catch (RuntimeException e) {
            if (found.isEmpty()) {
                throw e;
            }
            log.debug("A page of due schedules could not be written, and is tried in parts", e);
            return List.of();
        }
    }

    /** Returns the due schedules, followed by the matching schedules, which this method removes from {@link #toEnd}. */
    private List<Schedule.Identity> withEnds(Set<Schedule.Identity> due, Predicate<Schedule.Identity> filter) {
        List<Schedule.Identity> all = Stream.concat(due.stream(), toEnd.stream().filter(filter))
                .distinct()
                .toList();
        toEnd.removeIf(filter);
        return all;
    }

    /** Returns whether the last poll has found a schedule that has a run or is due soon. */
    boolean hasFoundSchedules() {
        return hasFoundSchedules;
    }

    /** Returns until when a changed schedule needs no check: it has no run, and the regular polls find it in time, even if they sleep. */
    static Instant canAwaitPollUntil(Schedule schedule) {
        if (schedule.run() != null || schedule.isDeletable()) {
            return Instant.MIN;
        }
        Instant dueAt = schedule.dueAt();
        return dueAt == null ? Instant.MAX : dueAt.minus(LOOK_AHEAD);
    }

    private boolean needsChange(Schedule schedule, Map<String, TaskRecord> runs) {
        if (schedule.run() == null) {
            return isDue(schedule);
        }
        TaskRecord run = runs.get(schedule.run().id());
        return run == null || !run.state().isOpen() || schedule.isOutdated(run);
    }

    /** Returns whether another node is about to end the run. Among many runs, two nodes would otherwise read and end the same pages. */
    private boolean hasJustFinishedElsewhere(Schedule schedule, Map<String, TaskRecord> runs) {
        TaskRecord run = schedule.run() == null ? null : runs.get(schedule.run().id());
        return run != null
                && run.state() == TaskState.SUCCEEDED
                && !node.self().id().equals(run.lastNode())
                && Duration.between(RunHistory.endOf(run), tasks.now()).abs().compareTo(POLL_INTERVAL) < 0;
    }

    private boolean isDue(Schedule schedule) {
        Instant dueAt = schedule.dueAt();
        return dueAt != null && !dueAt.isAfter(tasks.now()) && declared.allowsRun(schedule);
    }

    /** Ends the finished runs of the schedules, and submits their due runs. Returns whether this node has changed a schedule. */
    private boolean advanceInPages(List<Schedule.Identity> identities) {
        boolean changed = false;
        Set<Schedule.Identity> leftOut = new LinkedHashSet<>(identities);
        for (List<Schedule.Identity> chunk : Chunks.of(identities, PAGE_SIZE)) {
            List<Schedule> page = store.findPage(chunk);
            page.forEach(schedule -> leftOut.remove(schedule.identity()));
            changed |= tryAdvance(page);
        }
        for (Schedule.Identity identity : leftOut) {
            changed |= tryAdvance(store.find(identity).stream().toList());
        }
        return changed;
    }

    /** Tries each half of the page after an error, so that only the schedule that causes the error stays behind. */
    private boolean tryAdvance(List<Schedule> page) {
        try {
            return !page.isEmpty() && advance(page);
        } catch (StoreUnavailableException | SchemaException e) {
            throw e;
        } catch (RuntimeException e) {
            if (page.size() == 1) {
                log.warn(
                        "Schedule {} could not be advanced, which is retried: {}",
                        page.get(0).identity(),
                        e.toString());
                return false;
            }
            boolean changed = tryAdvance(page.subList(0, page.size() / 2));
            return tryAdvance(page.subList(page.size() / 2, page.size())) || changed;
        }
    }

    private boolean advance(List<Schedule> page) {
        Map<String, TaskRecord> runs = findRuns(page);
        List<Change> written = store.updatePage(page.stream()
                .flatMap(schedule -> nextChange(schedule, runs).stream())
                .toList());
        for (Change change : written) {
            change.newTasks().stream().filter(TaskRecord::isWaiting).forEach(node.onChanged());
            if (change.schedule().isDeletable()) {
                settle(change.schedule().identity());
            }
        }
        return !written.isEmpty();
    }

    /** Returns the change that ends a finished run, submits a due run, or does both. */
    private Optional<Change> nextChange(Schedule stored, Map<String, TaskRecord> runs) {
        Optional<Change> ended = endRun(stored, runs);
        Schedule schedule = ended.map(Change::schedule).orElse(stored);
        if (!isDue(schedule)) {
            return ended;
        } else if (schedule.isDeletable()) {
            // The write selects the rows that are not locked, which are then deleted.
            return ended.or(() -> Optional.of(new Change(schedule)));
        }
        return Optional.of(submitRun(ended.orElseGet(() -> new Change(schedule)), tasks.now()));
    }

    /** Extends a change so that it submits the run for the next time. Does not access the store. */
    private Change submitRun(Change earlier, Instant now) {
        Schedule schedule = earlier.schedule();
        TaskRecord run = newRun(schedule, schedule.timetable().next(), now);
        List<TaskRecord> newTasks = new ArrayList<>(earlier.newTasks());
        newTasks.add(run);
        return new Change(
                schedule.withRun(new Schedule.CurrentRun(run.id(), Schedule.RunKind.PLANNED)),
                newTasks,
                earlier.changedTasks());
    }

    /** Reads a schedule, after ending its run if that has finished or is outdated. The result may be a removed schedule. */
    Optional<Schedule> settle(Schedule.Identity identity) {
        Schedule schedule = store.find(identity).orElse(null);
        Change ended;
        try {
            ended = schedule == null
                    ? null
                    : endRun(schedule, findRuns(List.of(schedule))).orElse(null);
        } catch (NoProgressException e) {
            return Optional.ofNullable(schedule); // The poll logs the problem, and the caller may replace the timing.
        }
        if (ended != null) {
            // A changed or locked row needs no handling, because a later poll repeats the check.
            store.updatePage(List.of(ended));
            schedule = store.find(identity).orElse(null);
        }
        if (schedule != null && schedule.isDeletable() && !node.registry().isClient()) {
            if (!schedule.keepsFailures()) {
                unresolvedFailure(schedule).ifPresent(failed -> tasks.change(List.of(failed.id()), this::resolve));
            }
            if (isDue(schedule)) {
                store.delete(schedule);
            }
        }
        return Optional.ofNullable(schedule);
    }

    /** Reads the tasks that {@link #endRun} needs. */
    Map<String, TaskRecord> findRuns(List<Schedule> schedules) {
        List<String> ids = schedules.stream()
                .filter(schedule -> schedule.run() != null)
                .flatMap(Schedule::runIds)
                .toList();
        return tasks.find(ids).stream().collect(Collectors.toMap(TaskRecord::id, run -> run));
    }

    /** Returns the change that ends the current run; empty if there is no run, or the run continues. */
    private Optional<Change> endRun(Schedule schedule, Map<String, TaskRecord> runs) {
        if (schedule.run() == null) {
            return Optional.empty();
        }
        String runId = schedule.run().id();
        TaskRecord run = runs.get(runId);
        if (run != null && schedule.isOutdated(run)) {
            TaskChange superseded = new TaskChange(run, Transitions.supersede(run, tasks.now()));
            return Optional.of(new Change(schedule.withoutRun(run), List.of(), List.of(superseded)));
        } else if (run != null ? run.state().isOpen() : node.registry().isClient() || store.isOpen(runId)) {
            // A client stores no failure, so it leaves a missing run to a worker.
            return Optional.empty();
        }
        return Optional.of(finish(schedule, run != null ? run : failMissingRun(schedule, runId), runs));
    }

    /** Returns a failed task to store in place of the run, so that the status reports the failure and an operator can retry the run. */
    private TaskRecord failMissingRun(Schedule schedule, String runId) {
        String message =
                "Run " + OneLine.of(runId) + " of schedule " + schedule.identity() + " was deleted or cannot be read.";
        log.error("{} The run counts as failed, and the schedule continues with its next time", message);
        Instant now = tasks.now();
        Instant time =
                schedule.hasRun(Schedule.RunKind.PLANNED) ? schedule.timetable().next() : now;
        return Transitions.failWithoutAttempt(
                newRun(schedule, time, now), now, new TaskFailure(TaskFailure.Kind.OUTCOME_UNKNOWN, message, null));
    }

    /** Returns the change that advances the schedule, and resolves the failure that the schedule no longer reports. */
    private Change finish(Schedule schedule, TaskRecord run, Map<String, TaskRecord> stored) {
        List<TaskRecord> newTasks = stored.containsKey(run.id()) ? List.of() : List.of(run);
        TaskRecord earlier = Optional.ofNullable(schedule.history().failedRunId())
                .map(stored::get)
                .filter(Scheduler::isUnresolved)
                .orElse(null);
        Schedule after = schedule.afterRun(run, earlier);
        List<TaskChange> resolved = Stream.concat(Stream.of(run), Stream.ofNullable(earlier))
                .filter(task -> task.failedAt() != null
                        && !schedule.keepsFailures()
                        && !newTasks.contains(task)
                        && !task.id().equals(after.history().failedRunId()))
                .map(task -> new TaskChange(task, resolve(task)))
                .toList();
        return new Change(after, newTasks, resolved);
    }

    Optional<TaskRecord> unresolvedFailure(Schedule schedule) {
        return Optional.ofNullable(schedule.history().failedRunId())
                .flatMap(this::find)
                .filter(Scheduler::isUnresolved);
    }

    static boolean isUnresolved(TaskRecord run) {
        return RunHistory.hasFailed(run) && run.failedAt() != null;
    }

    /** Resolves the failure of a run. A parked run is cancelled, because retention deletes only finished tasks. */
    TaskRecord resolve(TaskRecord failed) {
        if (failed.failedAt() == null) {
            return failed;
        }
        return failed.state() == TaskState.PARKED
                ? Transitions.supersede(failed, tasks.now())
                : Transitions.dismissFailure(failed);
    }

    /**
     * Returns the change that submits an extra run, unless the current run continues. Without a time, a waiting run becomes due instead.
     *
     * @param runs the result of {@link #findRuns}, which lacks a run that has just been submitted
     */
    Change extraRun(Schedule stored, Map<String, TaskRecord> runs, @Nullable Instant time) {
        Instant now = tasks.now();
        TaskRecord current = stored.run() == null ? null : runs.get(stored.run().id());
        Change unchanged = new Change(stored);
        Change ended = current == null ? unchanged : endRun(stored, runs).orElse(unchanged);
        if (ended.schedule().run() == null) {
            TaskRecord run = newRun(stored, time != null ? time : now, now);
            Schedule started = ended.schedule().withRun(new Schedule.CurrentRun(run.id(), Schedule.RunKind.EXTRA));
            return new Change(started, List.of(run), ended.changedTasks());
        }
        return time == null && current != null && current.isWaiting() && !current.isDue(now)
                ? new Change(stored, List.of(), List.of(new TaskChange(current, Transitions.withDueTime(current, now))))
                : unchanged;
    }

    private TaskRecord newRun(Schedule schedule, Instant time, Instant now) {
        RunTemplate stored = schedule.template();
        // A schedule of HaSchedules may be much older than the settings of its task.
        RunTemplate template = node.registry()
                .find(schedule.identity().task())
                .filter(task -> !schedule.identity().isDeclared())
                .map(task ->
                        RunTemplate.of(node.registry(), task, stored.arguments(), stored.context(), stored.taskKey()))
                .orElse(stored);
        return template.toTask(
                node.taskIds().get(),
                schedule.identity(),
                time,
                now,
                node.self().id());
    }

    /** @param schedule the run's schedule, as read after the claim; null if there is none */
    RunStart checkStart(@Nullable Schedule schedule, TaskRecord run) {
        return schedule == null
                ? RunStart.WITHOUT_SCHEDULE
                : new RunStart(
                        replacementTransition(schedule, run),
                        schedule.timetable().period().orElse(null));
    }

    /** Returns the change to store instead of calling the method of a claimed run; null if the run may start. */
    private @Nullable UnaryOperator<TaskRecord> replacementTransition(Schedule schedule, TaskRecord run) {
        Instant now = tasks.now();
        boolean isCurrent = schedule.run() != null && schedule.run().id().equals(run.id());
        boolean startsNextTime = schedule.isForNextTime(run) && run.attempt() == 1;
        if ((startsNextTime && schedule.holdsUntilResume(run)) || (!isCurrent && schedule.run() != null)) {
            // A pause or another run can last for days, so each claim without an attempt doubles the interval.
            long seconds =
                    (long) Math.min(Math.pow(2, (double) (run.claimNo() - run.attempt())), MAX_SECONDS_BETWEEN_CHECKS);
            return record -> Transitions.release(record, now.plusSeconds(seconds));
        }
        if (!(isCurrent ? declared.isWanted(schedule) : adopt(schedule, run))
                || (startsNextTime && schedule.forbidsStartOf(run))) {
            return record -> Transitions.release(record, now.plus(POLL_INTERVAL));
        }
        boolean skips = schedule.isEndedByRemoval(run) || (startsNextTime && checkMissed(schedule, run, now));
        return skips ? record -> Transitions.skipRun(record, now) : null;
    }

    /** Makes a run that an operator has retried the current run of a schedule that has none. */
    private boolean adopt(Schedule schedule, TaskRecord run) {
        return store.update(schedule.withRun(new Schedule.CurrentRun(run.id(), Schedule.RunKind.EXTRA)));
    }

    private boolean checkMissed(Schedule schedule, TaskRecord run, Instant now) {
        boolean waitedForBatch = run.dueAt().isAfter(run.submittedAt())
                && node.registry()
                        .find(run.task())
                        .map(found -> found.stored().then())
                        .isPresent();
        Instant busyUntil = waitedForBatch ? run.dueAt() : schedule.history().busyUntil();
        return schedule.isLate(
                        run.submittedAt(),
                        StoredTimes.later(schedule.timetable().next(), busyUntil),
                        now)
                && missedRuns.check(schedule.identity(), schedule.timetable(), schedule.misfire(), busyUntil, now);
    }

    Optional<TaskRecord> find(String runId) {
        return tasks.find(List.of(runId)).stream().findFirst();
    }

    Map<String, TaskRecord> summaries(List<String> runIds) {
        return tasks.summaries(runIds).stream().collect(Collectors.toMap(TaskRecord::id, run -> run));
    }
}

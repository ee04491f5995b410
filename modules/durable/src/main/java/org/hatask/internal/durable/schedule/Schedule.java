package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.hatask.Misfire;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;

/**
 * Holds one row of the table of schedules, and defines its changes.
 *
 * @param version incremented by the store with every change
 * @param createdAt when the row was inserted
 * @param endedAt when the schedule was removed, or lost its last declaring node; null otherwise, also after the end of its timing
 * @param paused whether this schedule is paused, regardless of a pause of its task name
 * @param declaredTimings the timings of the application while an operator overrides them; null otherwise
 * @param declarations the nodes that declare the schedule; empty for a schedule of {@link org.hatask.HaSchedules}
 * @param run the unfinished run, or null. There is at most one, so runs do not overlap
 */
public record Schedule(
        Identity identity,
        long version,
        Instant createdAt,
        @Nullable Instant endedAt,
        boolean paused,
        Timetable timetable,
        @Nullable List<Timing> declaredTimings,
        Misfire misfire,
        RunTemplate template,
        Declarations declarations,
        @Nullable CurrentRun run,
        RunHistory history) {

    /** A run counts as stored on time for this long, because the scheduler stores only hundreds of runs per second. */
    private static final Duration TIME_TO_STORE = Duration.ofMinutes(5);

    /** Identifies a schedule by the name of its task and by its id among the schedules of that task. */
    public record Identity(String task, String id) {

        static Identity declared(String task) {
            return new Identity(task, "");
        }

        boolean isDeclared() {
            return id.isEmpty();
        }

        @Override
        public String toString() {
            return OneLine.of(isDeclared() ? task : task + " '" + id + "'");
        }
    }

    /** The relation of a run to its schedule. */
    public enum RunKind {
        /** The run is for the next scheduled time. */
        PLANNED,
        /** An operator has started or retried the run, which replaces no scheduled run. */
        EXTRA,
        /** The schedule was removed during a planned run. See {@link Schedule#isEndedByRemoval}. */
        REMOVED,
        /** The schedule was removed during an extra run, with the same effect. */
        REMOVED_EXTRA
    }

    /** Refers to the task of a run. */
    public record CurrentRun(String id, RunKind kind) {

        CurrentRun asRemoved() {
            boolean isPlanned = kind == RunKind.PLANNED || kind == RunKind.REMOVED;
            return new CurrentRun(id, isPlanned ? RunKind.REMOVED : RunKind.REMOVED_EXTRA);
        }
    }

    public Schedule {
        declaredTimings = declaredTimings == null ? null : Timetable.validate(declaredTimings);
        // The row of a removed schedule stays for up to a day, and should not keep the arguments for that long.
        if (!identity.isDeclared() && endedAt != null && run == null) {
            template = new RunTemplate("", "", null, 1, 0, null);
        }
    }

    /** Creates a schedule that has not run yet. */
    public static Schedule create(
            Identity identity, Instant now, Timetable timetable, Misfire misfire, RunTemplate template) {
        return new Schedule(
                identity,
                0,
                now,
                null,
                false,
                timetable,
                null,
                misfire,
                template,
                Declarations.NONE,
                null,
                RunHistory.NONE);
    }

    boolean isActive() {
        return endedAt == null;
    }

    /** Returns whether a schedule of {@link org.hatask.HaSchedules} was removed, and has no run left. */
    boolean isDeletable() {
        return !identity.isDeclared() && !isActive() && run == null;
    }

    /** Returns the ids of the current run and of the unresolved failure, as far as they exist. */
    Stream<String> runIds() {
        return Stream.concat(Stream.ofNullable(run).map(CurrentRun::id), Stream.ofNullable(history.failedRunId()));
    }

    boolean hasRun(RunKind kind) {
        return run != null && run.kind() == kind;
    }

    boolean hasRemovedRun() {
        return hasRun(RunKind.REMOVED) || hasRun(RunKind.REMOVED_EXTRA);
    }

    /**
     * Returns when to submit the next run; null while the schedule is inactive, paused or in a run. For a removed schedule, returns when
     * to delete the row. Until then, the row keeps a put from repeating a time.
     */
    public @Nullable Instant dueAt() {
        if (isDeletable()) {
            return history.lastRunFor().plus(Timetable.MAX_AGE_OF_FIRST_TIME).plusMillis(1);
        }
        return isActive() && !paused && run == null ? timetable.next() : null;
    }

    /** Applies the settings of the application. An operator's override stays in effect, with the new start and end. */
    Schedule withSettings(List<Timing> timings, Misfire newMisfire, RunTemplate newTemplate, Instant now) {
        List<Timing> override = declaredTimings == null ? null : timetable.timings();
        Schedule changed = withTimings(timings, override, now).edit(draft -> {
            draft.misfire = newMisfire;
            draft.template = newTemplate;
        });
        return override == null && !changed.timetable.equals(timetable) ? changed.withFirstTime(now) : changed;
    }

    /** Makes a first time due that has just passed. Its delay counts from now, except under SKIP, which asks for no late run. */
    Schedule withFirstTime(Instant now) {
        Timetable due = timetable.withFirstTime(now, history.lastRunFor());
        boolean countsFromNow = due.next().isBefore(timetable.next()) && misfire != Misfire.SKIP;
        Schedule changed = edit(draft -> draft.timetable = due);
        return countsFromNow ? changed.edit(draft -> draft.history = history.withBusyUntil(now)) : changed;
    }

    /** Applies an operator's override, or with null removes it. */
    Schedule withOverride(@Nullable Timing timing, Instant now) {
        List<Timing> ofApplication = Objects.requireNonNullElse(declaredTimings, timetable.timings());
        return withTimings(ofApplication, timing == null ? null : List.of(withZoneOf(ofApplication, timing)), now);
    }

    /** A change back catches up on the times in between only after the rollback of a deployment, not after a put or an override. */
    private Schedule withTimings(List<Timing> ofApplication, @Nullable List<Timing> override, Instant now) {
        List<Timing> wanted = override == null ? ofApplication : withBoundsOf(ofApplication, override);
        return edit(draft -> {
            if (!wanted.equals(timetable.timings())) {
                Timetable current = declaredTimings == null ? timetable : timetable.withoutReplacedTimes(now);
                draft.timetable = identity.isDeclared()
                        ? current.withTimings(wanted, now, hasRun(RunKind.PLANNED))
                        : timetable.replaceTiming(wanted.get(0), now, hasRun(RunKind.PLANNED));
            }
            draft.declaredTimings = override == null ? null : ofApplication;
        });
    }

    /** Copies the start and the end. Only a schedule of {@link org.hatask.HaSchedules} has those, and it has one timing. */
    private static List<Timing> withBoundsOf(List<Timing> others, List<Timing> timings) {
        if (others.size() != 1) {
            return timings;
        }
        Timing other = others.get(0);
        return timings.stream()
                .map(timing -> TimingValue.withBounds(timing, other.start(), other.end()))
                .toList();
    }

    private static Timing withZoneOf(List<Timing> others, Timing timing) {
        String cron = timing.cron();
        Optional<ZoneId> zone =
                others.stream().map(Timing::zone).filter(Objects::nonNull).findFirst();
        return cron != null && timing.zone() == null && zone.isPresent() ? Timing.cron(cron, zone.get()) : timing;
    }

    Schedule withRun(@Nullable CurrentRun newRun) {
        return edit(draft -> draft.run = newRun);
    }

    /** Returns whether the current run waits although the schedule has changed, so that the run must be cancelled without being counted. */
    boolean isOutdated(TaskRecord task) {
        boolean isSuperseded =
                !isForNextTime(task) || (task.attempt() == 0 && forbidsStartOf(task) && !isBeforeStart(task));
        boolean hasStopped = identity.isDeclared() ? !isActive() : isEndedByRemoval(task);
        return task.isWaiting() && (hasStopped || (hasRun(RunKind.PLANNED) && isSuperseded));
    }

    /** Returns whether a pause, new arguments or new thread-local values deny a planned run its first attempt. */
    boolean forbidsStartOf(TaskRecord task) {
        return paused || (!isBeforeStart(task) && !template.matches(task));
    }

    /** Returns whether a pause keeps the run waiting. A pause cancels any other planned run before its first attempt. */
    boolean holdsUntilResume(TaskRecord task) {
        return paused && isForNextTime(task) && isBeforeStart(task);
    }

    /** Returns whether a put has moved the start beyond a stored run. Only that run still has its arguments, so it is never replaced. */
    private boolean isBeforeStart(TaskRecord task) {
        // The application's database may have rounded the same start into the next millisecond.
        Instant time = RunHistory.scheduledFor(task).plusMillis(1);
        return timetable.timings().stream().map(Timing::start).anyMatch(start -> start != null && time.isBefore(start));
    }

    /**
     * Returns whether a removal denies the current run its next attempt. An interrupted attempt may be half done, and is repeated. The
     * retry of a failure that must be kept continues too, because a cancellation would resolve that failure.
     */
    boolean isEndedByRemoval(TaskRecord task) {
        List<TaskAttempt> ended = task.endedAttempts();
        return hasRemovedRun()
                && !(keepsFailures() && task.failedAt() != null)
                && (ended.isEmpty() || !ended.get(ended.size() - 1).wasInterruptedOrLost());
    }

    /** Detaches the current run. If a planned run has started before a removal, its time does not run again after a put. */
    Schedule withoutRun(TaskRecord task) {
        return hasRun(RunKind.REMOVED) && task.attempt() > 0
                ? withRun(null).withLastRunFor(RunHistory.scheduledFor(task), RunHistory.endOf(task))
                : withRun(null);
    }

    /** Drops the scheduled times up to one that has run before a removal. */
    Schedule withLastRunFor(Instant time, Instant now) {
        return edit(draft -> {
            draft.history = history.withLastRunFor(StoredTimes.later(time, history.lastRunFor()));
            draft.timetable = timetable.next().isAfter(time) ? timetable : timetable.advance(time, now);
        });
    }

    boolean isForNextTime(TaskRecord task) {
        return hasRun(RunKind.PLANNED) && RunHistory.scheduledFor(task).equals(timetable.next());
    }

    /**
     * Records the end of the current run.
     * @param failed the task of {@link RunHistory#failedRunId}, or null
     */
    Schedule afterRun(TaskRecord task, @Nullable TaskRecord failed) {
        return withoutRun(task).edit(draft -> {
            draft.history = draft.history
                    .with(task, isForNextTime(task) ? countMissedTimes(task) : 0)
                    .withFailedRun(failureToReport(task, failed));
            if (isForNextTime(task)) {
                draft.history = draft.history.withLastRunFor(timetable.next());
                draft.timetable = timetable.afterRun(misfire, RunHistory.startOf(task), RunHistory.endOf(task));
            }
        });
    }

    /** Returns whether each time needs its own run, so that neither another run nor a removal resolves a failure. */
    boolean keepsFailures() {
        return misfire == Misfire.RUN_ALL;
    }

    /** Returns whether another run or a removal would have resolved the failure of this run by now. */
    boolean supersedes(String failedRunId) {
        // A put after a removal keeps the id of the failed run, but counts anew.
        boolean wasRemoved = isDeletable()
                || (failedRunId.equals(history.failedRunId())
                        && history.totals().failed() == 0);
        return !keepsFailures() && (wasRemoved || runIds().noneMatch(failedRunId::equals));
    }

    /** Returns the failed run for the latest time, unless the success of the task resolves that failure. */
    private @Nullable String failureToReport(TaskRecord task, @Nullable TaskRecord earlier) {
        if (earlier != null
                && earlier.failedAt() != null
                && (task.state() == TaskState.CANCELLED
                        || (keepsFailures() && task.failedAt() == null)
                        || RunHistory.scheduledFor(task).isBefore(RunHistory.scheduledFor(earlier)))) {
            return earlier.id();
        }
        return task.failedAt() != null ? task.id() : null;
    }

    private int countMissedTimes(TaskRecord task) {
        Instant start = RunHistory.startOf(task);
        int covered = misfire == Misfire.RUN_ALL ? 1 : timetable.countPassedTimes(start);
        Instant next = timetable.next();
        Instant due = next.equals(timetable.firstTime()) ? StoredTimes.later(next, history.busyUntil()) : next;
        boolean countsAsRun = task.attempt() > 0 ? !isLate(task.submittedAt(), due, start) : RunHistory.hasFailed(task);
        return countsAsRun ? Math.max(0, covered - 1) : covered;
    }

    /** Gives a run of {@link org.hatask.HaSchedules} that was stored on time half its period, because thousands may share the slots. */
    boolean isLate(Instant storedAt, Instant startable, Instant start) {
        Duration wait = Duration.between(startable, start);
        return MissedRuns.isLate(startable, start)
                && (identity.isDeclared()
                        || storedAt.isAfter(startable.plus(TIME_TO_STORE))
                        || wait.compareTo(Duration.ofHours(1)) > 0
                        || wait.multipliedBy(2).compareTo(timetable.period().orElse(Duration.ZERO)) > 0);
    }

    /** Returns this schedule as the new content of another row. */
    Schedule inPlaceOf(Schedule row) {
        return new Draft().toSchedule(row);
    }

    Schedule edit(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return draft.toSchedule(this);
    }

    /** Holds a mutable copy of the components during one change. */
    final class Draft {
        @Nullable
        Instant endedAt = Schedule.this.endedAt;

        boolean paused = Schedule.this.paused;
        Timetable timetable = Schedule.this.timetable;

        @Nullable
        List<Timing> declaredTimings = Schedule.this.declaredTimings;

        Misfire misfire = Schedule.this.misfire;
        RunTemplate template = Schedule.this.template;
        Declarations declarations = Schedule.this.declarations;

        @Nullable
        CurrentRun run = Schedule.this.run;

        RunHistory history = Schedule.this.history;

        private Schedule toSchedule(Schedule row) {
            return new Schedule(
                    row.identity,
                    row.version,
                    row.createdAt,
                    endedAt,
                    paused,
                    timetable,
                    declaredTimings,
                    misfire,
                    template,
                    declarations,
                    run,
                    history);
        }
    }
}

package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.hatask.HaSchedule;
import org.hatask.Misfire;
import org.hatask.TaskStoreException;
import org.hatask.Timing;
import org.hatask.internal.durable.model.StoredRecurrence;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.execute.CronTimes;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * The part of a {@link TaskRecord} that makes a task a schedule. After a run, the record waits for the next planned time. The outcome
 * of a run and the next time are stored in one write, so a node that dies cannot lose the schedule. Only one node can claim the record,
 * so runs do not overlap. The component names are keys of the stored JSON.
 *
 * <p>A <em>timing</em> is a cron expression, a fixed rate or a fixed delay. The <em>rule</em> is the stored JSON of a recurrence
 * without its arguments. A failure is <em>unresolved</em> until an operator dismisses it, or a run for the same or a later time
 * succeeds.
 *
 * @param timings the effective timings; the schedule is due at the times of each timing
 * @param zone the time zone for cron expressions that have none
 * @param misfire the policy for planned times at which no node could start a run
 * @param arguments the serialized arguments of each run
 * @param next the planned time for which the task waits, runs or is retried
 * @param manual the scheduled time of an additional run that an operator started; null otherwise. Such a run does not change
 *     {@code next}
 * @param declared the timings of the application while an operator overrides them; null otherwise
 * @param former the previous timings, kept until the first run of the new timings; null otherwise
 * @param totals the counts of the runs so far
 * @param failedFor the latest scheduled time of a run whose failure is or was unresolved; null if no run has failed
 * @param paused whether an operator has paused this schedule by its id
 * @param declarations the nodes that declare the schedule; empty for a schedule of {@link org.hatask.HaSchedules}
 */
public record Recurrence(
        List<Timing> timings,
        ZoneId zone,
        Misfire misfire,
        String arguments,
        Instant next,
        @Nullable Instant manual,
        @Nullable List<Timing> declared,
        @Nullable FormerTimings former,
        HaSchedule.Totals totals,
        @Nullable Instant failedFor,
        boolean paused,
        Declarations declarations) {

    /** A run counts as missed if no node could start the run for this long. */
    static final Duration MISFIRE_THRESHOLD = Duration.ofSeconds(10);

    /** The time of a schedule that is never due. */
    static final Instant NEVER = Instant.parse("9999-01-01T00:00:00Z");

    private static final HaSchedule.Totals NO_RUNS = new HaSchedule.Totals(0, 0, 0, null);

    /** Caches parsed rules, so that a rule is not parsed on each access. The garbage collector removes the entries. */
    private static final Map<StoredRecurrence, Optional<Recurrence>> PARSE_CACHE =
            new ConcurrentReferenceHashMap<>(16, ConcurrentReferenceHashMap.ReferenceType.WEAK);

    /** Limits the work of counting missed times. */
    private static final int MAX_COUNTED_TIMES = 10_000;

    /** Limits for stored timings, which bound the time to compute the next run. */
    private static final int MAX_TIMINGS = 100;

    private static final int MAX_CRON_LENGTH = 1000;
    private static final Duration MAX_INTERVAL = Duration.ofDays(365_000);

    /**
     * Timings that were replaced. Their planned times up to the replacement still run. If the change is reverted, the schedule continues
     * with their next time.
     *
     * @param next the first planned time of these timings that has not run yet
     * @param until when the timings were replaced; the new timings count from this time
     */
    public record FormerTimings(List<Timing> timings, Instant next, Instant until) {

        public FormerTimings {
            timings = validate(timings);
            next = StoredTimes.normalize(next);
            until = StoredTimes.normalize(until);
        }

        private boolean hasTimesLeft() {
            return !next.isAfter(until);
        }
    }

    public Recurrence {
        timings = validate(timings);
        declared = declared == null ? null : validate(declared);
        next = StoredTimes.normalize(next);
        manual = manual == null ? null : StoredTimes.normalize(manual);
        totals = Objects.requireNonNullElse(totals, NO_RUNS);
        declarations = Objects.requireNonNullElse(declarations, Declarations.NONE);
        Objects.requireNonNull(zone);
        Objects.requireNonNull(misfire);
        Objects.requireNonNull(arguments);
    }

    private static List<Timing> validate(List<Timing> timings) {
        if (timings.size() > MAX_TIMINGS) {
            throw new IllegalArgumentException("A schedule has " + timings.size() + " timings, and the limit is "
                    + MAX_TIMINGS + ". Combine them in cron expressions.");
        }
        for (Timing timing : timings) {
            String cron = timing.cron();
            Duration pause = timing.rate() != null ? timing.rate() : timing.delay();
            if (cron != null && cron.length() > MAX_CRON_LENGTH || pause != null && pause.compareTo(MAX_INTERVAL) > 0) {
                throw new IllegalArgumentException(
                        "A schedule has a cron expression of more than " + MAX_CRON_LENGTH
                                + " characters, or an interval of more than 1000 years. Shorten the expression or the interval.");
            }
            if (cron != null) {
                CronTimes.check(cron);
            }
        }
        return List.copyOf(timings);
    }

    /**
     * Creates the recurrence of a schedule that has not run yet.
     *
     * @param initialDelay the time until the first run if there is no cron expression; null to wait for one interval
     * @throws IllegalArgumentException if a cron expression is invalid
     */
    public static Recurrence create(
            List<Timing> timings,
            ZoneId zone,
            Misfire misfire,
            String arguments,
            Instant now,
            @Nullable Duration initialDelay) {
        Instant first = initialDelay != null && timings.stream().allMatch(timing -> timing.cron() == null)
                ? now.plus(initialDelay)
                : nextTime(timings, zone, now, now, now);
        return new Recurrence(
                timings, zone, misfire, arguments, first, null, null, null, NO_RUNS, null, false, Declarations.NONE);
    }

    /**
     * Returns the recurrence of a schedule.
     *
     * @throws TaskStoreException if the stored rule is corrupt
     */
    public static Recurrence of(TaskRecord schedule) {
        Recurrence parsed = ofNullable(schedule);
        if (parsed == null) {
            throw new TaskStoreException(
                    "The recurrence of task " + schedule + " is corrupt. Delete its record from the task store.", null);
        }
        return parsed;
    }

    /**
     * Returns the recurrence of the task, or null if the task is not a schedule or its rule is corrupt. The built-in stores quarantine a
     * record with a corrupt rule, but a custom store cannot parse the rule.
     */
    public static @Nullable Recurrence ofNullable(TaskRecord task) {
        StoredRecurrence stored = task.recurrence();
        return stored == null
                ? null
                : PARSE_CACHE.computeIfAbsent(stored, TaskJson::readRecurrence).orElse(null);
    }

    /** Returns the form that a {@link TaskRecord} holds. */
    public StoredRecurrence toStored() {
        StoredRecurrence stored = new StoredRecurrence(TaskJson.writeRule(this), arguments);
        PARSE_CACHE.put(stored, Optional.of(this));
        return stored;
    }

    /** Returns the scheduled time of the current or next run. */
    Instant scheduledTime() {
        return manual != null ? manual : next;
    }

    /** Returns whether an operator started the current or next run. */
    boolean isManualRun() {
        return manual != null;
    }

    /**
     * Returns the recurrence after a run has finished.
     *
     * @param startedAt when the run started. Unless the misfire policy is RUN_ALL, the run covers all planned times until then
     */
    Recurrence afterRun(Instant startedAt, Instant finishedAt) {
        return isManualRun()
                ? withManualRun(null)
                : advance(misfire == Misfire.RUN_ALL || next.isAfter(startedAt) ? next : startedAt, finishedAt);
    }

    /** Advances to the first planned time after {@code coveredUntil}. */
    private Recurrence advance(Instant coveredUntil, Instant finishedAt) {
        if (former == null || !former.hasTimesLeft()) {
            return with(timings, nextTime(timings, zone, next, coveredUntil, finishedAt), declared, null);
        }
        Instant until = former.until();
        FormerTimings remaining = new FormerTimings(
                former.timings(), nextTime(former.timings(), zone, next, coveredUntil, finishedAt), until);
        Instant first = nextTime(timings, zone, until, coveredUntil.isAfter(until) ? coveredUntil : until, finishedAt);
        return with(timings, remaining.hasTimesLeft() ? remaining.next() : first, declared, remaining);
    }

    /**
     * Adds a finished run to the totals.
     *
     * @param ran false if the run was skipped
     */
    Recurrence withRunCounted(Instant startedAt, boolean ran, boolean failed) {
        int dueTimes = isManualRun() || next.isAfter(startedAt)
                ? 0
                : misfire == Misfire.RUN_ALL ? 1 : countPassedTimes(startedAt);
        // A run that started in time serves one of the due times. All other due times count as missed.
        int missed = ran && next.plus(MISFIRE_THRESHOLD).isAfter(startedAt) ? Math.max(0, dueTimes - 1) : dueTimes;
        HaSchedule.Totals counted = new HaSchedule.Totals(
                totals.runs() + (ran ? 1 : 0),
                totals.failed() + (ran && failed ? 1 : 0),
                totals.missed() + missed,
                missed > 0 ? next : totals.missedFrom());
        return edit(draft -> draft.totals = counted);
    }

    /** Returns whether the current run is for the time of the failed run, or for a later time. */
    boolean coversFailedRun() {
        return failedFor == null || !scheduledTime().isBefore(failedFor);
    }

    /** Counts the planned times that have passed, including {@code next}. */
    int countPassedTimes(Instant now) {
        // Each step evaluates all timings, and a cron expression that rarely matches is slow.
        int timingCount =
                Math.max(timings.size(), former == null ? 0 : former.timings().size());
        int limit = timingCount > 1 ? MAX_COUNTED_TIMES / (5 * timingCount) : MAX_COUNTED_TIMES;
        int passed = 0;
        for (Recurrence remaining = this; !remaining.next.isAfter(now) && passed < limit; passed++) {
            // A fixed delay counts from the end of a run, so only one time can pass.
            remaining = remaining.advance(remaining.next, NEVER);
        }
        return passed;
    }

    /** Returns whether another node may have started the next run by this time, if the current run is considered lost. */
    boolean isDueAgain(Instant now) {
        return timings.stream().anyMatch(timing -> timing.delay() != null)
                || !(isManualRun() ? next : advance(next, next).next).isAfter(now);
    }

    /** Returns when a node may claim the next planned run. */
    Instant dueAt() {
        return paused ? NEVER : next;
    }

    /** Restarts the schedule at this time, and drops the planned times that have passed. */
    Recurrence restartAt(Instant now) {
        return with(timings, nextTime(timings, zone, now, now, now), declared, null);
    }

    /**
     * Applies the settings of the application. An operator's override stays in effect.
     *
     * @param inRun whether a run is claimed, running or waiting for another attempt
     */
    Recurrence withDeclaredSettings(
            List<Timing> wanted, Misfire newMisfire, String newArguments, Instant now, boolean inRun) {
        Recurrence changed =
                declared != null ? with(timings, next, wanted, former) : changeTimings(wanted, now, inRun, null);
        return changed.edit(draft -> {
            draft.misfire = newMisfire;
            draft.arguments = newArguments;
        });
    }

    /** Applies an operator's override. A cron expression without a zone gets the zone that the application declares. */
    Recurrence withOverride(Timing timing, Instant now, boolean inRun) {
        List<Timing> applicationTimings = declared == null ? timings : declared;
        String cron = timing.cron();
        Timing zoned = cron == null || timing.zone() != null
                ? timing
                : applicationTimings.stream()
                        .map(Timing::zone)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .map(ownZone -> Timing.cron(cron, ownZone))
                        .orElse(timing);
        return withoutReplacedTimes(now).changeTimings(List.of(zoned), now, inRun, applicationTimings);
    }

    /** Removes an operator's override. */
    Recurrence withoutOverride(Instant now, boolean inRun) {
        return declared == null ? this : withoutReplacedTimes(now).changeTimings(declared, now, inRun, null);
    }

    /**
     * Drops the times of the former timings that passed during an override, because the operator chose to skip them. Times that passed
     * while another application version had replaced the timings are kept.
     */
    private Recurrence withoutReplacedTimes(Instant now) {
        boolean skipped = declared != null
                && former != null
                && !former.hasTimesLeft()
                && !former.next().isAfter(now);
        return skipped ? with(timings, next, declared, null) : this;
    }

    /** Changes the timings. A planned time that is already due or running is kept. */
    private Recurrence changeTimings(
            List<Timing> wanted, Instant now, boolean inRun, @Nullable List<Timing> nowDeclared) {
        if (wanted.equals(timings)) {
            return with(timings, next, nowDeclared, former);
        }
        // Comparing times is not enough. This node only estimates the store's clock, so a run may appear to start
        // early.
        boolean keepsNext = inRun && !isManualRun() || !next.isAfter(now);
        // A change back to the former timings continues where those timings stopped.
        if (former != null && former.timings().equals(wanted) && (former.hasTimesLeft() || !keepsNext)) {
            return with(wanted, former.next(), nowDeclared, null);
        }
        boolean nextIsFormer = former != null && former.hasTimesLeft();
        if (keepsNext || nextIsFormer) {
            List<Timing> timingsOfNext = former != null && nextIsFormer ? former.timings() : timings;
            return with(
                    wanted, next, nowDeclared, new FormerTimings(timingsOfNext, next, next.isAfter(now) ? next : now));
        }
        FormerTimings replaced = former == null ? new FormerTimings(timings, next, now) : former;
        return with(wanted, nextTime(wanted, zone, now, now, now), nowDeclared, replaced);
    }

    /** Records that the current run has failed. */
    Recurrence withFailedRun() {
        return edit(draft -> draft.failedFor = scheduledTime());
    }

    /** Pauses or resumes the schedule. Times that pass during a pause are missed times. */
    Recurrence withPaused(boolean pause) {
        return edit(draft -> draft.paused = pause);
    }

    /** Makes the next run a manual run for this time. With null, the next run is the planned one again. */
    Recurrence withManualRun(@Nullable Instant time) {
        return edit(draft -> draft.manual = time);
    }

    Recurrence with(Declarations changed) {
        return edit(draft -> draft.declarations = changed);
    }

    private Recurrence with(
            List<Timing> newTimings,
            Instant newNext,
            @Nullable List<Timing> newDeclared,
            @Nullable FormerTimings newFormer) {
        return edit(draft -> {
            draft.timings = newTimings;
            draft.next = newNext;
            draft.declared = newDeclared;
            draft.former = newFormer;
        });
    }

    private Recurrence edit(Consumer<RecurrenceDraft> change) {
        RecurrenceDraft draft = new RecurrenceDraft();
        change.accept(draft);
        return draft.build();
    }

    /** Holds a mutable copy of the components during one change. */
    private final class RecurrenceDraft {
        private List<Timing> timings = Recurrence.this.timings;
        private Misfire misfire = Recurrence.this.misfire;
        private String arguments = Recurrence.this.arguments;
        private Instant next = Recurrence.this.next;
        private @Nullable Instant manual = Recurrence.this.manual;
        private @Nullable List<Timing> declared = Recurrence.this.declared;
        private @Nullable FormerTimings former = Recurrence.this.former;
        private HaSchedule.Totals totals = Recurrence.this.totals;
        private @Nullable Instant failedFor = Recurrence.this.failedFor;
        private boolean paused = Recurrence.this.paused;
        private Declarations declarations = Recurrence.this.declarations;

        Recurrence build() {
            return new Recurrence(
                    timings,
                    zone,
                    misfire,
                    arguments,
                    next,
                    manual,
                    declared,
                    former,
                    totals,
                    failedFor,
                    paused,
                    declarations);
        }
    }

    /**
     * Returns the first planned time after {@code coveredUntil}.
     *
     * @param start a planned time from which a fixed rate counts
     * @param finishedAt the end of the previous run, from which a fixed delay counts
     */
    private static Instant nextTime(
            List<Timing> timings, ZoneId zone, Instant start, Instant coveredUntil, Instant finishedAt) {
        List<Instant> times = new ArrayList<>();
        for (Timing timing : timings) {
            Duration rate = timing.rate();
            if (timing.cron() != null) {
                ZonedDateTime time = new CronTimes(timing.cron(), timing.zone()).next(coveredUntil.atZone(zone));
                times.add(time == null ? NEVER : time.toInstant());
            } else if (rate != null) {
                long periods = Duration.between(start, coveredUntil).dividedBy(rate);
                times.add(start.plus(rate.multipliedBy(periods + 1)));
            } else {
                times.add(finishedAt.plus(Objects.requireNonNull(timing.delay())));
            }
        }
        return times.isEmpty() ? NEVER : Collections.min(times);
    }
}

package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.Misfire;
import org.hatask.Timing;
import org.hatask.internal.definition.CronTimes;
import org.hatask.internal.definition.CronTimes.NoProgressException;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.StoredTimes;
import org.jspecify.annotations.Nullable;

/**
 * Computes the scheduled times of a schedule. These rules are the same with and without a task store.
 *
 * <p>A method that advances the effective timings throws a {@link NoProgressException} if a cron expression makes no progress. The
 * schedule then stays due, so that the status reports it. Estimates and replaced timings use only the times that are known.
 *
 * @param timings the effective timings; the schedule is due at the times of each timing
 * @param zone the time zone for cron expressions that have none
 * @param next the first scheduled time whose run has not finished
 * @param former the previous timings, kept until the first run of the new timings; null otherwise
 */
public record Timetable(
        List<Timing> timings,
        ZoneId zone,
        Instant next,
        @Nullable FormerTimings former) {

    /** How long before a put the first scheduled time may lie, and still be due. */
    static final Duration MAX_AGE_OF_FIRST_TIME = Duration.ofHours(24);

    /** Limits the work of counting missed times. */
    private static final int MAX_COUNTED_TIMES = 10_000;

    /** Limits for stored timings, which bound the time to compute the next run. */
    private static final int MAX_TIMINGS = 100;

    private static final int MAX_CRON_LENGTH = 1000;

    private static final Duration MAX_INTERVAL = ChronoUnit.MILLENNIA.getDuration();

    /**
     * Timings that were replaced. Their scheduled times up to the replacement still run. If the change is reverted, the schedule continues
     * with their next time.
     *
     * @param timings after {@link Timetable#replaceTiming}, each timing is bounded to the times that it has left
     * @param next the first scheduled time of these timings that has not run yet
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

    public Timetable {
        timings = validate(timings);
        next = StoredTimes.normalize(next);
        Objects.requireNonNull(zone);
    }

    /** Fails the startup if the timings of a {@code @Scheduled} task cannot be stored. */
    public static void checkDeclared(TaskDefinition task) {
        try {
            validate(task.schedule().timings());
        } catch (IllegalArgumentException e) {
            throw new InvalidTaskException("Task '" + task + "' cannot be scheduled.", String.valueOf(e.getMessage()));
        }
    }

    static List<Timing> validate(List<Timing> timings) {
        if (timings.size() > MAX_TIMINGS) {
            throw new IllegalArgumentException("A schedule has " + timings.size() + " timings, and the limit is "
                    + MAX_TIMINGS + ". Combine them in cron expressions.");
        }
        for (Timing timing : timings) {
            String cron = timing.cron();
            Duration pause = timing.rate() != null ? timing.rate() : timing.delay();
            Period period = timing.period();
            if ((cron != null && cron.length() > MAX_CRON_LENGTH)
                    || (period != null && averageLength(period).compareTo(MAX_INTERVAL) > 0)
                    || (pause != null && pause.compareTo(MAX_INTERVAL) > 0)) {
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
     * Creates the timetable of a schedule that has not run yet.
     *
     * @param initialDelay the time until the first run if there is no cron expression; null to wait for one interval
     * @throws IllegalArgumentException if a cron expression is invalid
     */
    static Timetable create(List<Timing> timings, Instant now, @Nullable Duration initialDelay) {
        Timetable timetable = new Timetable(timings, ZoneId.systemDefault(), now, null);
        return initialDelay != null && timings.stream().allMatch(timing -> timing.cron() == null)
                ? timetable.continueAt(now.plus(initialDelay))
                : timetable.restartAt(now);
    }

    /** Drops the scheduled times that have passed. */
    Timetable restartAt(Instant now) {
        return continueAt(nextTime(timings, now, now, now));
    }

    /** Returns whether the timings have an end, and no scheduled time is left. */
    boolean hasEnded() {
        return next.equals(StoredTimes.NEVER) && timings.stream().anyMatch(timing -> timing.end() != null);
    }

    private Timetable continueAt(Instant time) {
        return new Timetable(timings, zone, time, null);
    }

    /**
     * Advances past the run for {@code next}. Unless the policy is RUN_ALL, the run covers all scheduled times until its start, but not
     * the first time of a later put.
     */
    Timetable afterRun(Misfire misfire, Instant startedAt, Instant finishedAt) {
        Instant coveredUntil = misfire == Misfire.RUN_ALL ? next : StoredTimes.later(next, startedAt);
        Timetable following = advance(next, finishedAt);
        return following.next.equals(firstTime()) ? following : advance(coveredUntil, finishedAt);
    }

    /** Advances to the first scheduled time after {@code coveredUntil}, which must not be before {@code next}. */
    Timetable advance(Instant coveredUntil, Instant finishedAt) {
        if (former == null || !former.hasTimesLeft()) {
            return continueAt(nextTime(timings, next, coveredUntil, finishedAt));
        }
        Instant until = former.until();
        FormerTimings remaining = new FormerTimings(
                former.timings(), nextKnownTime(former.timings(), next, coveredUntil, finishedAt), until);
        Instant first = nextTime(timings, until, StoredTimes.later(coveredUntil, until), finishedAt);
        return new Timetable(timings, zone, remaining.hasTimesLeft() ? remaining.next() : first, remaining);
    }

    /** Advances past {@code next} for an estimate. The result must not be stored, because it may lack times. */
    Timetable lookAhead(Instant finishedAt) {
        try {
            return advance(next, finishedAt);
        } catch (NoProgressException e) {
            return continueAt(StoredTimes.NEVER);
        }
    }

    /** Returns the time from {@code next} to the following scheduled time, as if a run took no time; empty if no time follows. */
    Optional<Duration> period() {
        Instant following = nextKnownTime(withoutEnd(timings), next, next, next);
        return following.isAfter(next) ? Optional.of(Duration.between(next, following)) : Optional.empty();
    }

    /** Counts the scheduled times that have passed, including {@code next}. */
    int countPassedTimes(Instant now) {
        // Each iteration evaluates all timings, and a cron expression that rarely matches is slow.
        int timingCount =
                Math.max(timings.size(), former == null ? 0 : former.timings().size());
        int limit = timingCount > 1 ? MAX_COUNTED_TIMES / (5 * timingCount) : MAX_COUNTED_TIMES;
        int passed = 0;
        for (Timetable remaining = this; !remaining.next.isAfter(now) && passed < limit; passed++) {
            // A fixed delay counts from the end of a run, so only one time can pass.
            remaining = remaining.lookAhead(StoredTimes.NEVER);
        }
        return passed;
    }

    /** Returns whether three later times have passed, or would have passed if the run for {@code next} had finished at once. */
    boolean isFarBehind(Instant now) {
        // Ignores the end, because the last runs of a schedule can stall too.
        Timetable remaining = new Timetable(withoutEnd(timings), zone, next, former);
        try {
            for (int i = 0; i < 3 && !remaining.next.isAfter(now); i++) {
                remaining = remaining.advance(remaining.next, remaining.next);
            }
        } catch (NoProgressException e) {
            return true;
        }
        return !remaining.next.isAfter(now);
    }

    /** Drops the times of the former timings that have passed since their replacement, so that a change back does not catch up on them. */
    Timetable withoutReplacedTimes(Instant now) {
        return former != null && !former.hasTimesLeft() && !former.next().isAfter(now) ? continueAt(next) : this;
    }

    /**
     * Changes the timings. A scheduled time that is already due is kept.
     *
     * @param inRun whether the run for {@code next} exists. Comparing times is not enough, because the clocks of nodes differ slightly
     */
    Timetable withTimings(List<Timing> wanted, Instant now, boolean inRun) {
        if (wanted.equals(timings)) {
            return this;
        }
        boolean keepsNext = inRun || !next.isAfter(now);
        // A change back to the former timings continues where those timings stopped.
        if (former != null && former.timings().equals(wanted) && (former.hasTimesLeft() || !keepsNext)) {
            return new Timetable(wanted, zone, former.next(), null);
        }
        boolean nextIsFormer = former != null && former.hasTimesLeft();
        if (keepsNext || nextIsFormer) {
            List<Timing> timingsOfNext = former != null && nextIsFormer ? former.timings() : timings;
            return new Timetable(
                    wanted, zone, next, new FormerTimings(timingsOfNext, next, StoredTimes.later(next, now)));
        }
        FormerTimings replaced = former == null ? new FormerTimings(timings, next, now) : former;
        boolean movesOnlyEnd = withoutEnd(wanted).equals(withoutEnd(timings));
        return new Timetable(wanted, zone, movesOnlyEnd ? next : nextTime(wanted, now, now, now), replaced);
    }

    /**
     * Changes the only timing of a schedule of {@link org.hatask.HaSchedules}. Keeps a time that has a run, and the missed times up to
     * the new end. If a new start excludes a missed time, all missed times are dropped.
     */
    Timetable replaceTiming(Timing wanted, Instant now, boolean inRun) {
        Timing old = timings.get(0);
        List<Timing> changed = List.of(wanted);
        Instant withoutRun = inRun ? lookAhead(now).next : next;
        boolean dropsMissed =
                wanted.start() != null && !wanted.start().equals(old.start()) && withoutRun.isBefore(wanted.start());
        if (!inRun && (hasEnded() || dropsMissed || next.isAfter(endOf(wanted)))) {
            return new Timetable(changed, zone, now, null).restartAt(now);
        }
        FormerTimings earlier = former != null && former.hasTimesLeft() ? former : null;
        if (!inRun && earlier == null && next.isAfter(now)) {
            return withoutReplacedTimes(now).withTimings(changed, now, false);
        }
        Instant until = StoredTimes.later(next, now);
        Instant origin = earlier == null ? next : earlier.until();
        Instant commonEnd = StoredTimes.earlier(endOf(old), until);
        // If only the end moves, and neither end excludes a past time, the times simply continue.
        boolean leavesGap = endOf(wanted).isBefore(until)
                || !nextKnownTime(withoutEnd(timings), origin, commonEnd, until).isAfter(until);
        if (!leavesGap && withoutEnd(changed).equals(withoutEnd(timings))) {
            return new Timetable(changed, zone, next, earlier);
        }
        List<Timing> missed = new ArrayList<>(earlier == null ? List.of() : earlier.timings());
        Instant nextOfOld = earlier == null ? next : nextKnownTime(timings, origin, origin, origin);
        if (!nextOfOld.isAfter(until)) {
            missed.add(old.startingAt(nextOfOld).until(commonEnd));
        }
        missed.replaceAll(timing -> timing.until(StoredTimes.earlier(endOf(timing), endOf(wanted))));
        return withMissed(changed, dropsMissed ? Stream.empty() : missed.stream(), until);
    }

    /** Makes the first time after the start due if that time has passed recently, and the second has not. Runs keep their order. */
    Timetable withFirstTime(Instant now, Instant lastRunFor) {
        Instant first = firstTime();
        Instant latest = former != null && former.hasTimesLeft() ? StoredTimes.later(next, lastRunFor) : lastRunFor;
        if (first.isAfter(now)
                || first.isBefore(now.minus(MAX_AGE_OF_FIRST_TIME))
                || !restartAt(first).next.isAfter(now)
                // The application's database may have rounded the same start into the next millisecond.
                || !first.isAfter(latest.plusMillis(1))) {
            return this;
        }
        if (former == null || !former.hasTimesLeft()) {
            return continueAt(first);
        }
        Stream<Timing> onlyFirst = Stream.of(timings.get(0).until(first));
        return withMissed(timings, Stream.concat(onlyFirst, former.timings().stream()), former.until());
    }

    /** Keeps {@code next}, whose run has started, and drops the later times that have passed. A fixed rate without a start counts from now. */
    Timetable withoutTimesAfterNext(Instant now) {
        return withMissed(timings, Stream.empty(), now);
    }

    private Timetable withMissed(List<Timing> wanted, Stream<Timing> missed, Instant until) {
        List<Timing> left = missed.filter(timing -> endOf(timing).isAfter(next))
                .limit(MAX_TIMINGS)
                .toList();
        return new Timetable(wanted, zone, next, new FormerTimings(left, next, until));
    }

    /** Returns the first scheduled time at or after the start; {@link StoredTimes#NEVER} without a start. */
    Instant firstTime() {
        Instant start = timings.size() == 1 ? timings.get(0).start() : null;
        return start == null ? StoredTimes.NEVER : nextTime(timings, start, start.minusMillis(1), start);
    }

    private static List<Timing> withoutEnd(List<Timing> timings) {
        return timings.stream().map(timing -> timing.until(Instant.MAX)).toList();
    }

    private static Instant endOf(Timing timing) {
        return Objects.requireNonNullElse(timing.end(), Instant.MAX);
    }

    /**
     * Returns the first scheduled time after {@code coveredUntil}.
     *
     * @param origin a scheduled time from which a fixed rate without a start counts
     * @param finishedAt the end of the previous run, from which a fixed delay counts
     */
    private Instant nextTime(List<Timing> candidates, Instant origin, Instant coveredUntil, Instant finishedAt) {
        Instant earliest = StoredTimes.NEVER;
        for (Timing timing : candidates) {
            Instant time = nextTimeIgnoringEnd(timing, origin, coveredUntil, finishedAt);
            if (!time.isAfter(endOf(timing))) {
                earliest = StoredTimes.earlier(earliest, time);
            }
        }
        return earliest;
    }

    private Instant nextKnownTime(List<Timing> candidates, Instant origin, Instant coveredUntil, Instant finishedAt) {
        try {
            return nextTime(candidates, origin, coveredUntil, finishedAt);
        } catch (NoProgressException e) {
            return StoredTimes.NEVER;
        }
    }

    private Instant nextTimeIgnoringEnd(Timing timing, Instant origin, Instant coveredUntil, Instant finishedAt) {
        Instant start = timing.start();
        Instant after = start == null ? coveredUntil : StoredTimes.later(coveredUntil, start.minusMillis(1));
        if (timing.cron() != null) {
            ZonedDateTime time = new CronTimes(timing.cron(), timing.zone()).next(after.atZone(zone));
            return time == null ? StoredTimes.NEVER : time.toInstant();
        } else if (timing.period() != null) {
            return nextByCalendar(Objects.requireNonNull(timing.first()).atZone(timing.zone()), timing.period(), after);
        } else if (start != null && start.isAfter(coveredUntil)) {
            return start;
        } else if (timing.rate() != null) {
            // A time between two milliseconds would be stored as the earlier one, and then be due again.
            Duration rate = timing.rate().truncatedTo(ChronoUnit.MILLIS);
            Instant from = Objects.requireNonNullElse(start, origin);
            return from.plus(rate.multipliedBy(Duration.between(from, after).dividedBy(rate) + 1));
        }
        return finishedAt.plus(Objects.requireNonNull(timing.delay()));
    }

    private static Instant nextByCalendar(ZonedDateTime first, Period period, Instant after) {
        // Months and days differ in length, so the search starts one period before the estimate.
        long estimate = Duration.between(first.toInstant(), after).dividedBy(averageLength(period));
        for (int count = Math.toIntExact(Math.max(0, estimate - 1)); ; count++) {
            Instant time = first.plus(period.multipliedBy(count)).toInstant();
            if (time.isAfter(after)) {
                return time;
            }
        }
    }

    private static Duration averageLength(Period period) {
        long months = period.getYears() * 12L + period.getMonths();
        return ChronoUnit.MONTHS.getDuration().multipliedBy(months).plusDays(period.getDays());
    }
}

package org.hatask.durable;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.hatask.HaSchedule;
import org.hatask.Misfire;
import org.hatask.Timing;
import org.hatask.execute.CronTimes;
import org.jspecify.annotations.Nullable;

/**
 * What makes a task a schedule: its record does not end with a run, but waits for the next planned time. So whoever writes what became
 * of a run has written when the next one is due, and there is no moment at which a node could die and take the schedule with it; and as
 * one record is in one node's hands, runs do not overlap.
 *
 * @param timings when it is due: at each of their times
 * @param zone in which cron expressions are meant that have none
 * @param misfire what becomes of times at which nobody could begin it
 * @param arguments of each run, as the codec writes them
 * @param next the planned time for which the task waits, runs or is tried again
 * @param outOfTurn whether the run in hand was ordered, and the planned time is still to come
 * @param declared what the application says, where an operator has ordered other timings; null otherwise
 * @param former what was in force before, as long as nothing ran since
 * @param totals of its runs so far
 * @param paused whether an operator holds back this one of its task's schedules
 */
public record Recurrence(
        List<Timing> timings,
        ZoneId zone,
        Misfire misfire,
        String arguments,
        Instant next,
        boolean outOfTurn,
        @Nullable List<Timing> declared,
        @Nullable Former former,
        HaSchedule.Totals totals,
        boolean paused) {

    /** A run that nobody could begin for so long is a missed one. */
    static final Duration LATE = Duration.ofSeconds(10);

    private static final HaSchedule.Totals NO_RUNS = new HaSchedule.Totals(0, 0, 0, null);

    /** Of what was missed in a long time not every second is counted. */
    private static final int MOST_COUNTED = 10_000;

    /** What is never due again. */
    private static final Instant NEVER = Instant.parse("9999-01-01T00:00:00Z");

    /** Timings that were replaced, and when they would have been due: who takes a change back has missed nothing. */
    public record Former(List<Timing> timings, Instant next) {}

    public Recurrence {
        timings = List.copyOf(timings);
        declared = declared == null ? null : List.copyOf(declared);
        next = Times.kept(next);
        totals = Objects.requireNonNullElse(totals, NO_RUNS);
        Objects.requireNonNull(zone);
        Objects.requireNonNull(misfire);
        Objects.requireNonNull(arguments);
    }

    /**
     * @param initialDelay until the first run of what has no cron expression; null for a rate or delay of its own
     * @throws IllegalArgumentException when a cron expression cannot be understood
     */
    static Recurrence beginning(
            List<Timing> timings,
            ZoneId zone,
            Misfire misfire,
            String arguments,
            Instant now,
            @Nullable Duration initialDelay) {
        Instant first = initialDelay != null && timings.stream().allMatch(timing -> timing.cron() == null)
                ? now.plus(initialDelay)
                : following(timings, zone, now, now, now);
        return new Recurrence(timings, zone, misfire, arguments, first, false, null, null, NO_RUNS, false);
    }

    /** Returns the same recurrence with empty arguments, for a summary. */
    Recurrence withoutArguments() {
        return new Recurrence(timings, zone, misfire, "", next, outOfTurn, declared, former, totals, paused);
    }

    /**
     * After a run.
     *
     * @param began when it began; what was due until then it has made up for
     */
    Recurrence after(Instant began, Instant ended) {
        Instant seenTo = misfire == Misfire.RUN_ALL || next.isAfter(began) ? next : began;
        Instant then = outOfTurn ? next : following(timings, zone, next, seenTo, ended);
        return new Recurrence(timings, zone, misfire, arguments, then, false, declared, null, totals, paused);
    }

    /**
     * With the run that is over among its totals.
     *
     * @param ran whether it was begun at all, and not left out
     */
    Recurrence counting(Instant began, boolean ran, boolean failed) {
        int due = outOfTurn || next.isAfter(began) ? 0 : misfire == Misfire.RUN_ALL ? 1 : passed(began);
        int missed = ran && next.plus(LATE).isAfter(began) ? Math.max(0, due - 1) : due;
        HaSchedule.Totals counted = new HaSchedule.Totals(
                totals.runs() + (ran ? 1 : 0),
                totals.failed() + (ran && failed ? 1 : 0),
                totals.missed() + missed,
                missed > 0 ? next : totals.missedFrom());
        return new Recurrence(timings, zone, misfire, arguments, next, outOfTurn, declared, former, counted, paused);
    }

    /** How many planned times have passed, the one that is waited for included. */
    int passed(Instant now) {
        int passed = 0;
        List<Timing> planned =
                timings.stream().filter(timing -> timing.delay() == null).toList();
        for (Instant time = next; !time.isAfter(now) && passed < MOST_COUNTED; passed++) {
            time = following(planned, zone, next, time, now);
        }
        return passed;
    }

    /** Whether another run may have begun by this time where this one is taken for lost. */
    boolean isDueAgain(Instant now) {
        return timings.stream().anyMatch(timing -> timing.delay() != null)
                || !(outOfTurn ? next : following(timings, zone, next, next, now)).isAfter(now);
    }

    /** When a node may take it. */
    Instant dueAt() {
        return paused ? NEVER : next;
    }

    /** What comes due meanwhile is missed, and made up for like anything else. */
    Recurrence pausing(boolean pause) {
        return new Recurrence(timings, zone, misfire, arguments, next, outOfTurn, declared, former, totals, pause);
    }

    /** Lets it run now, and then go on as planned; what is due already runs once. */
    Recurrence runningNow(Instant now) {
        return new Recurrence(
                timings, zone, misfire, arguments, next, paused || next.isAfter(now), declared, former, totals, paused);
    }

    /** As the application says from now on. What an operator has ordered stays in force. */
    Recurrence declaredAs(List<Timing> wanted, Misfire newMisfire, String newArguments, Instant now) {
        boolean isOrdered = declared != null && !wanted.equals(timings);
        Recurrence changed = isOrdered ? with(timings, next, wanted, former) : changedTo(wanted, now, null);
        return new Recurrence(
                changed.timings,
                zone,
                newMisfire,
                newArguments,
                changed.next,
                outOfTurn,
                changed.declared,
                changed.former,
                totals,
                paused);
    }

    /** As an operator says. */
    Recurrence ordered(Timing timing, Instant now) {
        return changedTo(List.of(timing), now, declared == null ? timings : declared);
    }

    /** As the application says, whatever was ordered. */
    Recurrence restored(Instant now) {
        return declared == null ? this : changedTo(declared, now, null);
    }

    /** What is due already stays so. */
    private Recurrence changedTo(List<Timing> wanted, Instant now, @Nullable List<Timing> nowDeclared) {
        if (wanted.equals(timings)) {
            return with(timings, next, nowDeclared, former);
        }
        if (former != null && former.timings().equals(wanted) && next.isAfter(now)) {
            return with(wanted, former.next(), nowDeclared, null);
        }
        return with(
                wanted,
                next.isAfter(now) ? following(wanted, zone, now, now, now) : next,
                nowDeclared,
                former == null ? new Former(timings, next) : former);
    }

    private Recurrence with(
            List<Timing> newTimings, Instant newNext, @Nullable List<Timing> newDeclared, @Nullable Former newFormer) {
        return new Recurrence(
                newTimings, zone, misfire, arguments, newNext, outOfTurn, newDeclared, newFormer, totals, paused);
    }

    /**
     * The first time after {@code seenTo}.
     *
     * @param start a planned time, from which a rate counts
     */
    private static Instant following(List<Timing> timings, ZoneId zone, Instant start, Instant seenTo, Instant ended) {
        return timings.stream()
                .map(timing -> {
                    if (timing.cron() != null) {
                        ZonedDateTime time = new CronTimes(timing.cron(), timing.zone()).next(seenTo.atZone(zone));
                        return time == null ? NEVER : time.toInstant();
                    }
                    return timing.rate() == null
                            ? ended.plus(Objects.requireNonNull(timing.delay()))
                            : start.plus(timing.rate()
                                    .multipliedBy(
                                            1 + Duration.between(start, seenTo).dividedBy(timing.rate())));
                })
                .min(Comparator.naturalOrder())
                .orElse(NEVER);
    }
}

package org.hatask.internal.durable.schedule;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.watch.StalledSchedule;
import org.hatask.internal.durable.watch.Standstill;
import org.hatask.internal.durable.watch.StandstillDetector;

/**
 * Finds the stored schedules whose times pass without a run: the run keeps failing, no node starts the run, or nothing submits the next run.
 * A check reads one page of the due schedules, and one of those that have a run. Not thread-safe.
 */
final class StalledSchedules {

    private static final int PAGE_SIZE = 100;

    private final TaskStore tasks;
    private final ScheduleStore store;

    /**
     * The versions of the schedules that waited in the last check. A wait is reported only if two checks find it, because a run needs a
     * moment to start after a pause or a restart. Among thousands of due schedules, a late one is stalled only if it stays on the first page.
     */
    private Map<Schedule.Identity, Long> versions = Map.of();

    StalledSchedules(TaskStore tasks, ScheduleStore store) {
        this.tasks = tasks;
        this.store = store;
    }

    /** Returns whether a run fails so that its schedule misses several times. One failure before a long attempt is not enough. */
    static boolean keepsFailing(Timetable timetable, int failures, boolean isRunning, Instant now) {
        return failures > (isRunning ? 1 : 0) && timetable.isFarBehind(now);
    }

    /** Makes one check, and returns at most one schedule for each task. */
    List<StalledSchedule> find(StandstillDetector standstills) {
        Instant now = tasks.now();
        Instant threshold = now.minus(Standstill.PATIENCE);
        List<Schedule> page = store.poll(threshold, "", PAGE_SIZE);
        Map<String, TaskRecord> runs = tasks
                .summaries(page.stream()
                        .flatMap(schedule -> Stream.ofNullable(schedule.run()))
                        .map(Schedule.CurrentRun::id)
                        .toList())
                .stream()
                .collect(Collectors.toMap(TaskRecord::id, run -> run));
        Set<String> pausedNames = runs.values().stream().anyMatch(run -> run.isDue(now)) ? tasks.paused() : Set.of();
        Map<String, StalledSchedule> byTask = new TreeMap<>();
        Map<Schedule.Identity, Long> seen = new HashMap<>();
        for (Schedule schedule : page) {
            Schedule.Identity identity = schedule.identity();
            Timetable times = schedule.timetable();
            TaskRecord run =
                    schedule.run() == null ? null : runs.get(schedule.run().id());
            Instant idleSince = run == null ? schedule.dueAt() : run.endedAt();
            boolean isStalled = false;
            if (idleSince != null && !idleSince.isAfter(threshold)) {
                seen.put(identity, schedule.version());
                isStalled = hasWaitedBefore(schedule) && !schedule.isDeletable();
            } else if (run != null && run.state().isOpen() && schedule.isForNextTime(run) && !schedule.paused()) {
                if (keepsFailing(times, run.failures(), !run.isWaiting(), now)) {
                    byTask.putIfAbsent(
                            identity.task(),
                            new StalledSchedule(
                                    identity.task(),
                                    identity.id(),
                                    times.next(),
                                    run.failures(),
                                    run.lastError(),
                                    false));
                } else if (run.isDue(now) && !pausedNames.contains(run.task())) {
                    seen.put(identity, schedule.version());
                    isStalled = hasWaitedBefore(schedule)
                            && times.isFarBehind(now)
                            && waitsWithoutReason(run, threshold, standstills);
                }
            }
            if (isStalled) {
                byTask.putIfAbsent(
                        identity.task(),
                        new StalledSchedule(identity.task(), identity.id(), times.next(), 0, null, false));
            }
        }
        versions = seen;
        return List.copyOf(byTask.values());
    }

    /** Returns those of the first page of these schedules that have missed a time because they are paused. */
    List<StalledSchedule> findPaused(List<Schedule.Identity> candidates) {
        if (candidates.isEmpty()) {
            return List.of();
        }
        Instant now = tasks.now();
        return store.findPage(candidates.stream().limit(PAGE_SIZE).toList()).stream()
                .filter(row -> row.isActive() && row.paused())
                .map(row -> new StalledSchedule(row.identity().task(), "", firstTimeWithoutRun(row), 0, null, true))
                .filter(paused -> MissedRuns.isLate(paused.since(), now))
                .toList();
    }

    /** A run that has started before the pause goes on, and may be retried for days. */
    private static Instant firstTimeWithoutRun(Schedule schedule) {
        Timetable times = schedule.timetable();
        return schedule.hasRun(Schedule.RunKind.PLANNED)
                ? times.lookAhead(times.next()).next()
                : times.next();
    }

    private boolean hasWaitedBefore(Schedule schedule) {
        return Objects.equals(versions.get(schedule.identity()), schedule.version());
    }

    /** Returns whether the run has waited since the threshold, and no limit explains the wait. */
    private static boolean waitsWithoutReason(TaskRecord run, Instant threshold, StandstillDetector standstills) {
        Instant since = run.waitingSince();
        return !since.isAfter(threshold) && !standstills.limitMayHold(run, since);
    }
}

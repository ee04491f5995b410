package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.jspecify.annotations.Nullable;

/**
 * Reads the schedules of claimed runs. The first run that starts also reads the schedules of the runs that wait behind it, so a claim needs
 * one read. A run never gets a read from before its claim. Thread-safe.
 */
final class ClaimedSchedules {

    /** How long a read applies, and so how long a claimed run can overlook a change of its schedule. */
    private static final Duration MAX_AGE = Duration.ofMillis(200);

    /** @param schedule null if the page has left out the schedule */
    private record Read(@Nullable Schedule schedule, long endNanos) {}

    private final ScheduleStore store;
    private final Supplier<List<ClaimedTask>> claimedTasks;
    private final LongSupplier nanoTime;
    private final ReentrantLock lock = new ReentrantLock();

    /** Guarded by the lock. Weak, because a run may be released without a start. */
    private final Map<ClaimedTask, Read> reads = new WeakHashMap<>();

    ClaimedSchedules(ScheduleStore store, Supplier<List<ClaimedTask>> claimedTasks, LongSupplier nanoTime) {
        this.store = store;
        this.claimedTasks = claimedTasks;
        this.nanoTime = nanoTime;
    }

    static Schedule.Identity identityOf(ClaimedTask run) {
        ScheduledRun scheduled = Objects.requireNonNull(run.record().schedule());
        return new Schedule.Identity(run.record().task(), scheduled.scheduleId());
    }

    /** Finds the schedule of a run that is about to start. */
    Optional<Schedule> find(ClaimedTask run) {
        return takeFromPage(run).or(() -> store.find(identityOf(run)));
    }

    private Optional<Schedule> takeFromPage(ClaimedTask run) {
        try {
            // A read that hangs must not stop the starts on other threads.
            if (!lock.tryLock(MAX_AGE.toNanos(), TimeUnit.NANOSECONDS)) {
                return Optional.empty();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
        try {
            if (needsRead(run)) {
                reads.remove(run);
                readPage(run);
            }
            Read read = reads.remove(run);
            return read == null ? Optional.empty() : Optional.ofNullable(read.schedule());
        } finally {
            lock.unlock();
        }
    }

    private boolean needsRead(ClaimedTask run) {
        Read read = reads.get(run);
        return read == null || nanoTime.getAsLong() - read.endNanos() > MAX_AGE.toNanos();
    }

    /** Reads nothing for a single run, because a page leaves out some schedules. */
    private void readPage(ClaimedTask first) {
        Stream<ClaimedTask> others = claimedTasks.get().stream()
                .filter(task -> task.record().schedule() != null && task.awaitsStart() && needsRead(task));
        List<ClaimedTask> runs = Stream.concat(Stream.of(first), others)
                .distinct()
                .limit(Scheduler.PAGE_SIZE)
                .toList();
        if (runs.size() > 1) {
            List<Schedule.Identity> identities =
                    runs.stream().map(ClaimedSchedules::identityOf).toList();
            Map<Schedule.Identity, Schedule> page = store.findPage(identities).stream()
                    .collect(Collectors.toMap(Schedule::identity, schedule -> schedule));
            // The age counts from the end of the read. Otherwise each run would read a whole page from a slow database.
            long endNanos = nanoTime.getAsLong();
            runs.forEach(run -> reads.put(run, new Read(page.get(identityOf(run)), endNanos)));
        }
    }
}

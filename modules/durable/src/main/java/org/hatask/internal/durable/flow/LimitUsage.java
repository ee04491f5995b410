package org.hatask.internal.durable.flow;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.text.KeyHash;

/** Computes how many starts the limits allow during one claim. Times of the type {@code long} are in microseconds. */
public final class LimitUsage {

    /** Identifies the starts that one rate spaces. The key is {@link Lane#NO_KEY} unless the rate applies per key. */
    public record RateId(String limit, boolean perKey, String key) {}

    /** The last start under a rate, and the time from which that start no longer matters. */
    public record LastStart(Instant at, Instant keepUntil) {}

    /** The usual delay of a claim, with a margin. See {@link #tolerance}. */
    private static final long CLAIM_DELAY = 25_000;

    /** How long a task that was claimed in advance under a rate may wait for a slot. See {@link #allowsWait}. */
    public static final Duration MAX_WAIT = Duration.ofNanos(1000 * CLAIM_DELAY);

    /** A last start that is further in the future is ignored: the clock was set back, or the value is corrupt. */
    private static final long MAX_CLOCK_JUMP = 60_000_000;

    /** Stands for all keys together. */
    private static final String ALL_KEYS = "*";

    private final List<TaskLimit> limits;
    private final long now;

    /** The number of claimed tasks by the index of the limit, and by key. */
    private final List<Map<String, Integer>> held;

    private final Map<RateId, Long> lastStarts = new HashMap<>();
    private final Map<RateId, LastStart> newStarts = new HashMap<>();

    public LimitUsage(List<TaskLimit> limits, List<Lane.Id> running, Instant now) {
        this.limits = limits;
        this.now = micros(now);
        held = limits.stream()
                .<Map<String, Integer>>map(limit -> new HashMap<>())
                .toList();
        running.forEach(lane -> addHeld(lane.task(), lane.key()));
    }

    private Stream<TaskLimit> limitsOf(String task) {
        return limits.stream().filter(limit -> limit.tasks().contains(task));
    }

    private Stream<TaskLimit> ratesOf(String task) {
        return limitsOf(task).filter(limit -> limit.rate() != null);
    }

    private Map<String, Integer> held(TaskLimit limit) {
        return held.get(limits.indexOf(limit));
    }

    private int held(TaskLimit limit, String key) {
        return held(limit).getOrDefault(key, 0);
    }

    /** Returns the names of the tasks that share an order with this task; empty if the task is not ordered. */
    public List<String> orderedWith(String task) {
        return TaskLimit.tasksOf(limitsOf(task).filter(TaskLimit::ordered));
    }

    /** Returns a hash that changes with the limits that can make a lane of the task sleep. */
    public String fingerprint(String task) {
        List<String> causes = limitsOf(task)
                .map(limit -> (limit.ordered() ? limit.tasks().toString() : "")
                        + (limit.perKey() && limit.rate() != null ? limit.name() + "/" + interval(limit) : ""))
                .filter(cause -> !cause.isEmpty())
                .sorted()
                .toList();
        return KeyHash.of(causes.toString());
    }

    /** Returns the ids of the rates that apply to the task. Their last starts must be added before any question about the key. */
    public List<RateId> rateIds(String task, String key) {
        return ratesOf(task).map(limit -> rateId(limit, key)).toList();
    }

    public boolean hasLastStart(RateId rateId) {
        return lastStarts.containsKey(rateId);
    }

    public void addLastStart(RateId rateId, Instant at) {
        lastStarts.put(rateId, micros(at) > now + MAX_CLOCK_JUMP ? 0 : micros(at));
    }

    private void addHeld(String task, String key) {
        limitsOf(task).forEach(limit -> {
            held(limit).merge(key, 1, Integer::sum);
            held(limit).merge(ALL_KEYS, 1, Integer::sum);
        });
    }

    /** Applies a later count of the running tasks. A place that has become free meanwhile is left to the next claim. */
    public void raiseTo(List<Lane.Id> running) {
        LimitUsage later = new LimitUsage(limits, running, instant(now));
        limits.forEach(limit ->
                later.held(limit).forEach((key, count) -> held(limit).merge(key, count, Math::max)));
    }

    /**
     * Counts a claimed task.
     *
     * @param inAdvance whether the task may wait for a slot. The recorded start then leaves {@link #MAX_WAIT} of the tolerance unused
     */
    public void addStart(String task, String key, boolean inAdvance) {
        addHeld(task, key);
        ratesOf(task).forEach(limit -> {
            long at = nextStart(limit, key);
            if (inAdvance && allowsWait(limit)) {
                at = Math.max(at, now + CLAIM_DELAY - tolerance(rate(limit)));
            }
            lastStarts.put(rateId(limit, key), at);
            newStarts.put(
                    rateId(limit, key),
                    new LastStart(instant(at), instant(at + interval(limit) + tolerance(rate(limit)))));
        });
    }

    /**
     * Returns whether the limit has a rate that lets a node claim tasks in advance. The wait would use up too much of a period below a
     * second. A task that waits too long loses its start, which would cost too much with more than a second between two starts.
     */
    public static boolean allowsWait(TaskLimit limit) {
        Rate rate = limit.rate();
        return rate != null
                && limit.perKey()
                && rate.period().toSeconds() >= 1
                && rate.period().toSeconds() <= rate.count();
    }

    public Map<RateId, LastStart> newStarts() {
        return newStarts;
    }

    /** Returns an upper bound for the number of keys that {@link #isFull} reports for the task. */
    public int fullKeys(String task) {
        return limitsOf(task)
                .filter(limit -> limit.ordered() || (limit.perKey() && limit.concurrency() > 0))
                .mapToInt(limit -> held(limit).size())
                .sum();
    }

    /** Returns how many tasks of the queue may start, not counting the limits of single keys. */
    public int available(TaskQueue queue) {
        if (!queue.keyed()) {
            return available(queue.task(), Lane.NO_KEY);
        }
        // A task without a key may belong to any key, so under an order it runs alone.
        return min(limitsOf(queue.task())
                .map(limit -> limit.ordered() && held(limit, Lane.NO_KEY) > 0
                        ? 0
                        : limit.perKey() ? Integer.MAX_VALUE : Math.min(freeSlots(limit), starts(limit, ALL_KEYS))));
    }

    /** Returns how many tasks of the key may start. */
    public int available(String task, String key) {
        return min(limitsOf(task).map(limit -> Math.min(freeSlots(limit, key), starts(limit, key))));
    }

    /** Returns whether a claimed task must finish before another task of this name may start, whatever its key. */
    public boolean isFull(String task) {
        return limitsOf(task).anyMatch(limit -> !limit.perKey() && freeSlots(limit) == 0);
    }

    /** Returns whether a claimed task must finish before another task of the key may start. */
    public boolean isFull(String task, String key) {
        return limitsOf(task).anyMatch(limit -> freeSlots(limit, key) == 0);
    }

    /** Returns the first millisecond in which the rates of the key allow a start. */
    public Instant nextStartOfKey(String task, String key) {
        long next = ratesOf(task)
                .filter(TaskLimit::perKey)
                .mapToLong(limit -> nextStart(limit, key))
                .max()
                .orElse(0);
        return Instant.ofEpochMilli((next + 999) / 1000);
    }

    private int freeSlots(TaskLimit limit) {
        return free(limit.concurrency(), held(limit, ALL_KEYS));
    }

    private int freeSlots(TaskLimit limit, String key) {
        int slots = limit.perKey() ? free(limit.concurrency(), held(limit, key)) : freeSlots(limit);
        return limit.ordered()
                ? Math.min(slots, free(1, held(limit, key.equals(Lane.NO_KEY) ? ALL_KEYS : key)))
                : slots;
    }

    private static int free(int concurrency, int used) {
        return concurrency == 0 ? Integer.MAX_VALUE : Math.max(0, concurrency - used);
    }

    private int starts(TaskLimit limit, String key) {
        if (limit.rate() == null) {
            return Integer.MAX_VALUE;
        }
        long next = nextStart(limit, key);
        return next > now ? 0 : (int) (1 + (now - next) / interval(limit));
    }

    private long nextStart(TaskLimit limit, String key) {
        long interval = interval(limit);
        long last = Objects.requireNonNull(lastStarts.get(rateId(limit, key)));
        long tolerance = tolerance(rate(limit));
        // A late start keeps its scheduled time, so that delays do not add up. After a longer gap, a new plan starts.
        return now - (last + interval) <= tolerance ? last + interval : now - Math.max(0, tolerance - interval);
    }

    /**
     * Returns how late a start may be without delaying the next starts. This costs as much time in each period, see {@link #interval}.
     * With a count of 1, no start can make up for another.
     */
    private static long tolerance(Rate rate) {
        long longest = rate.period().toSeconds() >= 1 ? 2 * CLAIM_DELAY : CLAIM_DELAY;
        return Math.min(longest, (rate.count() - 1) * CLAIM_DELAY);
    }

    /** Returns the scheduled time between two starts. Includes the tolerance, so that late starts never exceed the count of any period. */
    private static long interval(Rate rate) {
        long period = (rate.period().toNanos() + 999) / 1000;
        return (period + tolerance(rate) + rate.count() - 1) / rate.count();
    }

    private static long interval(TaskLimit limit) {
        return interval(rate(limit));
    }

    private static Rate rate(TaskLimit limit) {
        return Objects.requireNonNull(limit.rate());
    }

    /** Returns the time from a start to the next claim. That claim is early, because the start was probably later than planned. */
    public static Duration untilNextClaim(Rate rate) {
        return Duration.ofNanos(1000 * Math.max(0, interval(rate) - tolerance(rate) / 2));
    }

    private static RateId rateId(TaskLimit limit, String key) {
        return new RateId(limit.name(), limit.perKey(), limit.perKey() ? key : Lane.NO_KEY);
    }

    private static long micros(Instant time) {
        return time.getEpochSecond() * 1_000_000 + time.getNano() / 1000;
    }

    private static Instant instant(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }

    private static int min(Stream<Integer> values) {
        return values.reduce(Integer.MAX_VALUE, Math::min);
    }
}

package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.LaneStorage.LastStart;

/** Computes how many starts the limits allow during one {@link ControlledClaim}. Times are in microseconds since 1970. */
final class LimitUsage {

    /** The usual delay of a claim, with a margin. See {@link #tolerance}. */
    private static final long CLAIM_DELAY = 25_000;

    /** A last start that is further in the future is ignored: the clock was set back, or the value is corrupt. */
    private static final long MAX_CLOCK_STEP = 60_000_000;

    /** Stands for all keys together. */
    private static final String ALL_KEYS = "*";

    private final List<TaskLimit> limits;
    private final long now;

    /** The number of claimed tasks by the index of the limit, and by key. */
    private final List<Map<String, Integer>> held;

    private final Map<String, Long> lastStarts = new HashMap<>();
    private final Map<String, LastStart> newStarts = new HashMap<>();

    LimitUsage(List<TaskLimit> limits, Instant now) {
        this.limits = limits;
        this.now = Lane.turnAt(now.toEpochMilli());
        held = limits.stream()
                .<Map<String, Integer>>map(limit -> new HashMap<>())
                .toList();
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
    List<String> orderedWith(String task) {
        return limitsOf(task)
                .filter(TaskLimit::ordered)
                .flatMap(limit -> limit.tasks().stream())
                .distinct()
                .toList();
    }

    /** Returns a positive number that changes with the limits that can make a lane of the task sleep. */
    long fingerprint(String task) {
        List<String> causes = limitsOf(task)
                .map(limit -> (limit.ordered() ? limit.tasks().toString() : "")
                        + (limit.perKey() && limit.rate() != null ? limit.name() + "/" + interval(limit) : ""))
                .filter(cause -> !cause.isEmpty())
                .sorted()
                .toList();
        return 1 + Long.parseLong(KeyHash.of(causes.toString()).substring(0, 15), 16);
    }

    /** Returns the ids of the rates that apply to the task. Their last starts must be added before any question about the key. */
    List<String> rateIds(String task, String key) {
        return ratesOf(task).map(limit -> rateId(limit, key)).toList();
    }

    boolean hasLastStart(String rateId) {
        return lastStarts.containsKey(rateId);
    }

    void addLastStart(String rateId, long at) {
        lastStarts.put(rateId, at < 0 || at > now + MAX_CLOCK_STEP ? 0 : at);
    }

    void addHeld(String task, String key) {
        limitsOf(task).forEach(limit -> {
            held(limit).merge(key, 1, Integer::sum);
            held(limit).merge(ALL_KEYS, 1, Integer::sum);
        });
    }

    void addStart(String task, String key) {
        addHeld(task, key);
        ratesOf(task).forEach(limit -> {
            long at = nextStart(limit, key);
            lastStarts.put(rateId(limit, key), at);
            newStarts.put(rateId(limit, key), new LastStart(at, at + interval(limit) + tolerance(rate(limit))));
        });
    }

    Map<String, LastStart> newStarts() {
        return newStarts;
    }

    /** Returns an upper bound for the number of keys that {@link #isFull} reports for the task. */
    int fullKeys(String task) {
        return limitsOf(task)
                .filter(limit -> limit.ordered() || limit.perKey() && limit.concurrency() > 0)
                .mapToInt(limit -> held(limit).size())
                .sum();
    }

    /** Returns how many tasks of the queue may start, not counting the limits of single keys. */
    int available(TaskQueue queue) {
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
    int available(String task, String key) {
        return min(limitsOf(task).map(limit -> Math.min(freeSlots(limit, key), starts(limit, key))));
    }

    /** Returns whether a claimed task must finish before another task of the key may start. */
    boolean isFull(String task, String key) {
        return limitsOf(task).anyMatch(limit -> freeSlots(limit, key) == 0);
    }

    /** Returns the time from which the rates of the key allow a start. */
    long nextStartOfKey(String task, String key) {
        return ratesOf(task)
                .filter(TaskLimit::perKey)
                .mapToLong(limit -> nextStart(limit, key))
                .max()
                .orElse(0);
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
        // A late start keeps its planned time, so that delays do not add up. After a longer gap, a new plan starts.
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

    /** Returns the planned time between two starts. Includes the tolerance, so that late starts never exceed the count of any period. */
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
    static Duration untilNextClaim(Rate rate) {
        return Duration.ofNanos(1000 * Math.max(0, interval(rate) - tolerance(rate) / 2));
    }

    private static String rateId(TaskLimit limit, String key) {
        return KeyHash.of(limit.name() + "\n" + (limit.perKey() ? key : ALL_KEYS));
    }

    private static int min(Stream<Integer> values) {
        return values.reduce(Integer.MAX_VALUE, Math::min);
    }
}

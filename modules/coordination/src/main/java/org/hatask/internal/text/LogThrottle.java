package org.hatask.internal.text;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Limits how often the same message is logged for a key, over a bounded number of keys. Thread-safe. */
public final class LogThrottle<K> {

    private static final int MAX_KEYS = 256;

    private record Logged(String message, long nanos) {}

    private final long intervalNanos;

    /** The last logged message of each key, oldest first. */
    private final Map<K, Logged> lastMessages = new LinkedHashMap<>();

    public LogThrottle(Duration interval) {
        this.intervalNanos = interval.toNanos();
    }

    /** Returns whether to log the message, which then counts as logged. A message that differs from the last one always passes. */
    public synchronized boolean allows(K key, String message, long nowNanos) {
        if (isRecent(key, message, nowNanos)) {
            return false;
        }
        record(key, message, nowNanos);
        return true;
    }

    /** Returns whether the message is the last one of the key, and was recorded within the interval. */
    public synchronized boolean isRecent(K key, String message, long nowNanos) {
        Logged last = lastMessages.get(key);
        return last != null && last.message().equals(message) && nowNanos - last.nanos() < intervalNanos;
    }

    /** Records the message, and restarts the interval of the key. */
    public synchronized void record(K key, String message, long nowNanos) {
        lastMessages.remove(key);
        lastMessages.put(key, new Logged(message, nowNanos));
        if (lastMessages.size() > MAX_KEYS) {
            lastMessages.remove(lastMessages.keySet().iterator().next());
        }
    }

    public synchronized void reset(K key) {
        lastMessages.remove(key);
    }
}

package org.hatask.internal.link;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Limits how often the same message is logged for a key, over a bounded number of keys. Thread-safe. */
final class LogThrottle<K> {

    private static final int MAX_KEYS = 256;

    private record Logged(String message, long nanos) {}

    private final long intervalNanos;

    /** The last logged message of each key, oldest first. */
    private final Map<K, Logged> logged = new LinkedHashMap<>();

    LogThrottle(Duration interval) {
        this.intervalNanos = interval.toNanos();
    }

    /** Returns whether to log the message, which then counts as logged. A message that differs from the last one always passes. */
    synchronized boolean allows(K key, String message, long nowNanos) {
        Logged last = logged.get(key);
        if (last != null && last.message().equals(message) && nowNanos - last.nanos() < intervalNanos) {
            return false;
        }
        logged.remove(key);
        logged.put(key, new Logged(message, nowNanos));
        if (logged.size() > MAX_KEYS) {
            logged.remove(logged.keySet().iterator().next());
        }
        return true;
    }

    synchronized void reset(K key) {
        logged.remove(key);
    }
}

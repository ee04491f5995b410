package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets the direct calls of an ordered task proceed one at a time for each key, first come, first served. A waiting call
 * holds no thread. Thread-safe; the monitor guards the queues.
 *
 * <p>A call passes two instances. The instance on the calling node sends one call of a key at a time, so that retries
 * and hand-overs cannot reorder that node's calls, and a busy key cannot fill the link or the master's queue. The
 * instance on the master orders the calls of different nodes, and keeps a key busy until the method has finished.
 */
public final class KeyQueues {

    private final Map<String, Set<Entry>> queues = new HashMap<>();
    private final int maxWaiting;

    /** @param maxWaiting how many calls of one key may wait */
    public KeyQueues(int maxWaiting) {
        this.maxWaiting = maxWaiting;
    }

    /** Returns how long a call may wait for its key. The last quarter of the time is kept for the method. */
    public static Duration longestWait(Duration remaining) {
        return remaining.minus(remaining.dividedBy(4));
    }

    /**
     * Appends a call to a queue, or returns null if the queue is full.
     *
     * @param name the result of {@code CallKeys.queue}
     */
    public synchronized @Nullable Entry enter(String name, String taskId) {
        Set<Entry> queue = queues.computeIfAbsent(name, _ -> new LinkedHashSet<>());
        if (queue.size() > maxWaiting) {
            return null;
        }
        Entry entry = new Entry(name, taskId, queue);
        if (queue.isEmpty()) {
            entry.turn.complete(null);
        }
        queue.add(entry);
        return entry;
    }

    /** The position of one call in a queue. */
    public final class Entry {

        private final String name;
        private final String taskId;
        private final Set<Entry> queue;
        private final CompletableFuture<Void> turn = new CompletableFuture<>();

        private Entry(String name, String taskId, Set<Entry> queue) {
            this.name = name;
            this.taskId = taskId;
            this.queue = queue;
        }

        /** Returns a future that completes when the call is the first in its queue. */
        public CompletableFuture<Void> turn() {
            return turn;
        }

        /** Describes the obstacle of a waiting call, as a clause for messages. */
        public String describeWait() {
            synchronized (KeyQueues.this) {
                return "the task is ordered, and call "
                        + (queue.isEmpty() ? this : queue.iterator().next()).taskId
                        + " with the same key had not finished in time. Raise the timeout, or make fewer calls for one key,"
                        + " and check that the calls of two keys do not wait for each other";
            }
        }

        /** Removes the call, and lets the next call proceed. Only the first invocation has an effect. */
        public void leave() {
            Entry first;
            synchronized (KeyQueues.this) {
                if (!queue.remove(this)) {
                    return;
                }
                if (queue.isEmpty()) {
                    queues.remove(name);
                    return;
                }
                first = queue.iterator().next();
            }
            first.turn.complete(null);
        }
    }
}

package org.hatask.internal.cluster;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges reports about failed connections between nodes that have no link. Except for {@link #schedule}, call the
 * methods only from a scheduled check, and only after this node has joined.
 */
public interface LinkReports {

    /** Runs the check once on the coordination thread, after the delay. */
    void schedule(Duration delay, Runnable check);

    /** Returns the monotonic time of the coordination thread, in nanoseconds. */
    long nanoTime();

    /** Returns the time after which a crashed node loses its membership, or null if this node has no session. */
    @Nullable
    Duration sessionTimeout();

    /** Replaces this node's report. Call this method periodically, because a call also repeats a failed write. */
    void publish(Node self, List<String> lines);

    /** Returns the lines of a node's report, which are untrusted input. */
    List<String> of(Node author);
}

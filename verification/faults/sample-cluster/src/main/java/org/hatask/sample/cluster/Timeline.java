package org.hatask.sample.cluster;

import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.function.Supplier;
import org.hatask.support.Polling;

/** Prints events with the time since the start. Between events, a thread prints the reason for the wait. Thread-safe. */
final class Timeline implements AutoCloseable {

    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(6);

    private final Instant start = Instant.now();
    private final PrintStream out;
    private final Duration longestSilence;
    private final Thread reminder = new Thread(this::remind, "timeline");
    private volatile Supplier<String> awaited = () -> "the cluster to start";

    /** Guarded by this. */
    private long lastLineNanos = System.nanoTime();

    Timeline(PrintStream out) {
        this(out, LONGEST_SILENCE);
    }

    Timeline(PrintStream out, Duration longestSilence) {
        this.out = out;
        this.longestSilence = longestSilence;
        reminder.setDaemon(true);
        reminder.start();
    }

    void add(String event) {
        add(Instant.now(), event);
    }

    synchronized void add(Instant at, String event) {
        out.printf(Locale.ROOT, "%8s  %s%n", seconds(Duration.between(start, at)), event);
        lastLineNanos = System.nanoTime();
    }

    /** @param subject completes "waiting for" */
    void waitingFor(String subject) {
        waitingFor(() -> subject);
    }

    /** @param subject completes "waiting for"; is called on the timeline's thread, and must not block */
    void waitingFor(Supplier<String> subject) {
        awaited = subject;
    }

    Duration elapsed() {
        return Duration.between(start, Instant.now());
    }

    /** Stops the thread, which prints nothing after this call. */
    @Override
    public synchronized void close() {
        reminder.interrupt();
    }

    private void remind() {
        while (!reminder.isInterrupted()) {
            Polling.pause(longestSilence.dividedBy(10));
            remindIfSilent();
        }
    }

    private synchronized void remindIfSilent() {
        if (!reminder.isInterrupted() && System.nanoTime() - lastLineNanos >= longestSilence.toNanos()) {
            add("  waiting for " + awaited.get());
        }
    }

    static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.2f s", duration.toMillis() / 1000.0);
    }
}

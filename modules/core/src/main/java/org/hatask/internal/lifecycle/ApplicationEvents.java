package org.hatask.internal.lifecycle;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.hatask.HaEvent;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.execute.pool.CallbackThreads;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Publishes cluster events to the application's Spring event listeners in order, one at a time. A listener that
 * hangs delays only later events, and a listener that throws delays nothing. Both cases are reported to operators.
 * Thread-safe.
 */
final class ApplicationEvents implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ApplicationEvents.class);
    private static final String PROBLEM_KEY = "events";
    private static final Duration SLOW_LISTENER_THRESHOLD = Duration.ofSeconds(10);

    private final ApplicationEventPublisher publisher;
    private final Loop loop;
    private final CoordinationProblems problems;
    private final CallbackThreads eventThread = CallbackThreads.serial("ha-application-events-");
    private volatile boolean closed;

    /** The event that the application's listeners are handling now, or null. */
    private volatile @Nullable HaEvent currentEvent;

    /**
     * Creates a publisher that schedules its checks for hanging listeners on {@code loop}, the single thread that runs
     * this node's coordination logic.
     */
    ApplicationEvents(ApplicationEventPublisher publisher, Loop loop, CoordinationProblems problems) {
        this.publisher = publisher;
        this.loop = loop;
        this.problems = problems;
    }

    /** Queues an event. {@code stillTrue} is evaluated just before delivery, and the event is dropped if the result is false. */
    void publish(HaEvent event, BooleanSupplier stillTrue) {
        if (closed) {
            log.trace("Dropped an application event, because the publisher is closed");
            return;
        }
        eventThread.execute(() -> {
            if (stillTrue.getAsBoolean()) {
                currentEvent = event;
                loop.schedule(SLOW_LISTENER_THRESHOLD, () -> warnIfStillRunning(event));
                deliver(event);
            }
        });
    }

    private void deliver(HaEvent event) {
        try {
            publisher.publishEvent(event);
            currentEvent = null;
            problems.clear(PROBLEM_KEY);
        } catch (Throwable e) { // A listener in Kotlin can throw a checked exception.
            currentEvent = null;
            log.error(
                    "An application event listener failed on {}; later events are still delivered."
                            + " This event is not delivered again. Fix the listener that the stack trace shows",
                    event,
                    e);
            problems.show(PROBLEM_KEY, "an application event listener failed on " + event + ": " + e);
        }
    }

    private void warnIfStillRunning(HaEvent event) {
        if (currentEvent == event) {
            String text = "an application event listener is still handling " + event + " after "
                    + Durations.format(SLOW_LISTENER_THRESHOLD)
                    + "; later events are delayed until the listener returns";
            problems.show(PROBLEM_KEY, text);
            log.warn("Slow event listener: {}. Move long work from the listener to another thread", text);
            if (currentEvent != event) {
                problems.clear(PROBLEM_KEY); // The listener has just returned.
            }
        }
    }

    /** Rejects new events. Queued events are still delivered. */
    @Override
    public void close() {
        closed = true;
        eventThread.close();
    }
}

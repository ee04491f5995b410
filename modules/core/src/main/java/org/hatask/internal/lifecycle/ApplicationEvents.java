package org.hatask.internal.lifecycle;

import java.time.Duration;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import org.hatask.internal.coordination.CoordinationProblems;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.execute.DaemonThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Publishes events to the application, in order and on a thread of their own: a listener that hangs holds up other events and
 * nothing else, and one that fails not even those. Both are shown to operators.
 */
final class ApplicationEvents implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ApplicationEvents.class);
    private static final String PROBLEM = "events";
    private static final Duration SLOW_LISTENER_THRESHOLD = Duration.ofSeconds(10);

    private final ApplicationEventPublisher publisher;
    private final Loop loop;
    private final CoordinationProblems problems;
    private final ThreadPoolExecutor thread;

    /** What a listener of the application has in its hands now. */
    private volatile @Nullable Object current;

    /**
     * @param loop looks after a while whether a listener hangs
     */
    ApplicationEvents(ApplicationEventPublisher publisher, Loop loop, CoordinationProblems problems) {
        this.publisher = publisher;
        this.loop = loop;
        this.problems = problems;
        this.thread = DaemonThreads.newSerialExecutor("ha-application-events-");
        thread.setRejectedExecutionHandler((task, closed) -> log.trace("dropped after close"));
    }

    void publish(Object event) {
        publish(event, () -> true);
    }

    /**
     * @param stillTrue asked when its turn comes: what is over by then is not told
     */
    void publish(Object event, BooleanSupplier stillTrue) {
        thread.execute(() -> {
            if (stillTrue.getAsBoolean()) {
                current = event;
                loop.schedule(SLOW_LISTENER_THRESHOLD, () -> warnIfStillRunning(event));
                deliver(event);
            }
        });
    }

    private void deliver(Object event) {
        try {
            publisher.publishEvent(event);
            current = null;
            problems.clear(PROBLEM);
        } catch (RuntimeException | Error e) {
            current = null;
            log.error("A listener of the application failed on {}", event, e);
            problems.show(PROBLEM, "a listener of the application failed on " + event + ": " + e);
        }
    }

    private void warnIfStillRunning(Object event) {
        if (current == event) {
            String text = "a listener of the application is still busy with " + event + " after "
                    + SLOW_LISTENER_THRESHOLD.toSeconds() + " s, and later events wait for it";
            problems.show(PROBLEM, text);
            log.warn("{}", text);
            if (current != event) {
                problems.clear(PROBLEM); // Just now.
            }
        }
    }

    /** What was published before is still told. */
    @Override
    public void close() {
        thread.shutdown();
    }
}

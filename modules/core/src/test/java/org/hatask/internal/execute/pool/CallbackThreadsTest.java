package org.hatask.internal.execute.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.hatask.internal.supervision.EngineThreads;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.util.ExceptionUtils;

class CallbackThreadsTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final List<Integer> done = new CopyOnWriteArrayList<>();

    @Test
    void serialJobsRunInOrderAlsoAfterOneHasThrownAndAcrossAClose() {
        CallbackThreads threads = CallbackThreads.serial("test-");
        threads.execute(() -> ExceptionUtils.throwAsUncheckedException(new IOException("from the test")));
        IntStream.range(0, 1000).forEach(number -> threads.execute(() -> done.add(number)));
        threads.close();
        IntStream.range(1000, 2000).forEach(number -> threads.execute(() -> done.add(number)));

        await().atMost(LONG).until(() -> done.size() == 2000);
        assertThat(done).isSorted();
    }

    @Test
    void jobsForWhichNoThreadCouldBeStartedRunLaterWithoutAFurtherJob() {
        try (CallbackThreads threads = new CallbackThreads(failingThreeTimes(), 1)) {
            threads.execute(() -> done.add(1));
            threads.execute(() -> done.add(2));

            await().atMost(LONG).untilAsserted(() -> assertThat(done).containsExactly(1, 2));
        }
    }

    @Test
    void aRetryThatIsDueBeforeTheFailedStartHasReturnedIsNotLost() {
        try (CallbackThreads threads = new CallbackThreads(failingThreeTimes(), 1, Runnable::run)) {
            threads.execute(() -> done.add(1));

            await().atMost(LONG).untilAsserted(() -> assertThat(done).containsExactly(1));
        }
    }

    private static CachedThreads failingThreeTimes() {
        AtomicInteger starts = new AtomicInteger();
        ThreadFactory starved = work -> {
            if (starts.incrementAndGet() <= 3) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return EngineThreads.create("test", work);
        };
        return new CachedThreads(starved, LONG);
    }
}

package org.hatask.internal.actuator.stored;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.internal.durable.model.TaskCounts;
import org.junit.jupiter.api.Test;

class TaskCountsCacheTest {

    private final AtomicLong now = new AtomicLong();
    private final AtomicInteger counted = new AtomicInteger();
    private final AtomicInteger commands = new AtomicInteger();
    private final TaskCountsCache<TaskCounts> counts = new TaskCountsCache<>(
            () -> {
                counted.incrementAndGet();
                now.addAndGet(Duration.ofSeconds(2).toNanos());
                return new TaskCounts(Map.of(), Map.of(), 0);
            },
            commands::get,
            now::get);

    @Test
    void countingTakesAtMostATwentiethOfTheTime() {
        for (int second = 0; second < 400; second++) {
            counts.get();
            now.addAndGet(Duration.ofSeconds(1).toNanos());
        }

        assertThat(counted).hasValueBetween(5, 10);
    }

    @Test
    void countsHaveTheirAgeAndACommandRenewsThem() {
        counts.get();
        now.addAndGet(Duration.ofSeconds(30).toNanos());
        assertThat(counts.get().age()).hasSeconds(32);

        commands.incrementAndGet();

        assertThat(counts.get().age()).hasSeconds(2);
        assertThat(counts.get().age()).hasSeconds(2);
        assertThat(counted).hasValue(2);
    }
}

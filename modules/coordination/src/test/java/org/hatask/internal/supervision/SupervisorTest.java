package org.hatask.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SupervisorTest {

    @Test
    void aNodeThatRanOutOfMemoryIsBrokenAndLeavesWhenMemoryIsAvailable() {
        Supervised part = () -> {
            throw new OutOfMemoryError("injected");
        };
        AtomicInteger tries = new AtomicInteger();
        Runnable needsMemory = () -> {
            if (tries.incrementAndGet() < 3) {
                throw new OutOfMemoryError("injected");
            }
        };
        Runnable alwaysFails = () -> {
            throw new NoClassDefFoundError("injected");
        };
        AtomicBoolean left = new AtomicBoolean();
        AtomicBoolean broken = new AtomicBoolean();
        Supervisor supervisor = new Supervisor(
                List.of(part),
                List.of(needsMemory, alwaysFails, () -> left.set(true)),
                () -> broken.set(true),
                Duration.ofMillis(10));

        supervisor.start();
        try {
            await().until(() -> left.get() && broken.get());
        } finally {
            supervisor.stop();
        }

        assertThat(tries).hasValue(3);
        assertThat(supervisor.failure().reason()).contains("out of memory");
    }
}

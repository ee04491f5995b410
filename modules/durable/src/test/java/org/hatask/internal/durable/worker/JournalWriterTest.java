package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.JournalStore.Entry;
import org.hatask.spi.StoreUnavailableException;
import org.junit.jupiter.api.Test;

class JournalWriterTest {

    private static final Duration LONG = Duration.ofSeconds(10);

    @Test
    void aCheckpointWaitsForTheEndOfAnOutage() {
        AtomicInteger writes = new AtomicInteger();
        try (JournalWriter writer = writer(entries -> {
            if (writes.incrementAndGet() < 3) {
                throw new StoreUnavailableException("down", null);
            }
        })) {
            assertThat(writer.write(checkpoint("1"))).succeedsWithin(LONG).isEqualTo(true);
            assertThat(writes).hasValue(3);
        }
    }

    @Test
    void aRejectedEntryFailsAlone() {
        CompletableFuture<Boolean> busy = new CompletableFuture<>();
        CompletableFuture<Boolean> queued = new CompletableFuture<>();
        try (JournalWriter writer = writer(entries -> {
            busy.complete(true);
            queued.join();
            if (entries.contains(checkpoint("bad"))) {
                throw new TaskStoreException("rejected", null);
            }
        })) {
            writer.write(checkpoint("first"));
            busy.join();
            CompletableFuture<Boolean> bad = writer.write(checkpoint("bad"));
            CompletableFuture<Boolean> good = writer.write(checkpoint("good"));
            queued.complete(true);

            assertThat(good).succeedsWithin(LONG).isEqualTo(true);
            assertThat(bad).isCompletedExceptionally();
        }
    }

    private static Entry checkpoint(String text) {
        return new Entry(null, JournalStore.Kind.CHECKPOINT, text, 0);
    }

    private static JournalWriter writer(Consumer<List<?>> onWrite) {
        return new JournalWriter((JournalStore) Proxy.newProxyInstance(
                JournalStore.class.getClassLoader(),
                new Class<?>[] {JournalStore.class},
                (proxy, method, arguments) -> {
                    onWrite.accept((List<?>) arguments[0]);
                    return arguments[0];
                }));
    }
}

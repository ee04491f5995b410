package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** Provides an empty {@link TaskStore} and helpers for the subjects of {@link TaskStoreConformanceTest}. */
@NullMarked
@Timeout(120)
abstract class TaskStoreFixture {

    static final Duration LEASE = Duration.ofSeconds(60);

    static final ClaimRequest.Claimable WANTED = new ClaimRequest.Claimable(7, Set.of(), NodeLoss.RERUN, false, false);
    static final Map<String, ClaimRequest.Claimable> ALL = Map.of("mail", WANTED, "bill", WANTED);

    TaskStore store;

    /** Creates an empty store, never null. Called before each test, and the store is closed after the test. */
    protected abstract TaskStore newStore();

    /**
     * Opens the data of the latest {@link #newStore} again, as another node would.
     * This method may be called on several threads at once, and the tests close the result.
     */
    protected abstract TaskStore sameStore();

    /** Returns the time by which the store decides which tasks are due. Override this if {@link TaskStore#now} is only an estimate. */
    protected Instant exactTime() {
        return store.now();
    }

    /** Returns the store that {@link #newStore} has created for the current test. */
    protected final TaskStore storeUnderTest() {
        return store;
    }

    @BeforeEach
    void open() {
        store = newStore();
    }

    @AfterEach
    void close() {
        store.close();
    }

    protected static JournalStore.Entry checkpoint(TaskRecord task, String text) {
        return new JournalStore.Entry(task, JournalStore.Kind.CHECKPOINT, text, 3);
    }

    static JournalStore.Entry checkpoint(TaskRecord task, List<String> blocks, int storedBlocks) {
        String text = "{\"steps\":{\"\":\"" + blocks.size() + " hash\"}}";
        return new JournalStore.Entry(task, JournalStore.Kind.CHECKPOINT, text, 0, 0, 0, blocks, storedBlocks);
    }

    List<String> blocksOf(TaskRecord task) {
        return store.journal().checkpoint(task).orElseThrow().blocks();
    }

    TaskRecord submit(TaskRecord task) {
        return store.submit(List.of(task)).get(0);
    }

    /** Returns a check that applies the rule to the owners with this context, and allows all other duplicates. */
    static DuplicateCheck checkOf(String context, Function<TaskRecord, Optional<String>> rule) {
        return new DuplicateCheck() {
            @Override
            public boolean mayRefuse(TaskRecord duplicate, String ownerContext) {
                return ownerContext.equals(context);
            }

            @Override
            public Optional<String> findRefusal(TaskRecord duplicate, TaskRecord owner) {
                return rule.apply(owner);
            }
        };
    }

    TaskRecord find(String id) {
        return store.find(List.of(id)).get(0);
    }

    /** Writes the change, and checks that the store returns the same record. */
    TaskRecord change(TaskRecord changed) {
        assertThat(TestWrites.write(store, changed)).isTrue();
        TaskRecord kept = find(changed.id());
        assertThat(kept).isEqualTo(changed);
        return kept;
    }

    void register(String worker) {
        store.workers().register(worker, "n1", "i1", LEASE);
    }

    /** Returns the tasks that have not started, whether or not they are due. */
    static List<TaskRecord> pending(TaskStore store) {
        List<String> ids = store.list(new TaskQuery(null, Set.of(TaskState.PENDING), null, TaskQuery.MAX)).stream()
                .map(TaskRecord::id)
                .toList();
        return store.find(ids).stream()
                .sorted(Comparator.comparingInt(task -> ids.indexOf(task.id())))
                .toList();
    }

    static ClaimRequest request(String worker, Map<String, ClaimRequest.Claimable> tasks, int atMost) {
        return new ClaimRequest(
                new Lease(worker, "n1"), tasks, Set.of(), atMost, false, List.of(), null, Integer.MAX_VALUE);
    }

    /** Waits for an effect of another instance of the store, or of its clock. */
    static void eventually(org.awaitility.core.ThrowingRunnable assertion) {
        Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(assertion);
    }

    interface Numbered<T> {
        T call(int number) throws Exception;
    }

    static <T> List<T> inParallel(int threads, Numbered<T> work) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            List<Callable<T>> calls = IntStream.range(0, threads)
                    .mapToObj(i -> (Callable<T>) () -> work.call(i))
                    .toList();
            List<T> results = new ArrayList<>();
            for (Future<T> future : pool.invokeAll(calls)) {
                results.add(future.get());
            }
            return results;
        } finally {
            pool.shutdownNow();
        }
    }

    final class OtherView implements AutoCloseable {
        final TaskStore store = sameStore();

        @Override
        public void close() {
            if (store != TaskStoreFixture.this.store) {
                store.close();
            }
        }
    }

    static Builder task(String name) {
        return new Builder(name);
    }

    /** Builds a task for submission. */
    static final class Builder {

        private final String name;
        private String arguments = "[\"ü€😀\"]";
        private @Nullable String idempotencyKey;
        private Duration delay = Duration.ZERO;
        private @Nullable Duration timeToLive;
        private int maxAttempts = 1;
        private @Nullable Instant at;

        Builder(String name) {
            this.name = name;
        }

        Builder arguments(String value) {
            arguments = value;
            return this;
        }

        Builder idempotencyKey(@Nullable String value) {
            idempotencyKey = value;
            return this;
        }

        Builder delay(Duration value) {
            delay = value;
            return this;
        }

        Builder timeToLive(@Nullable Duration value) {
            timeToLive = value;
            return this;
        }

        Builder maxAttempts(int value) {
            maxAttempts = value;
            return this;
        }

        Builder at(Instant value) {
            at = value;
            return this;
        }

        TaskRecord build(TaskStore store) {
            return TaskRecord.draft(
                            UUID.randomUUID().toString(),
                            name,
                            arguments,
                            at != null ? at : store.now(),
                            "n1",
                            idempotencyKey,
                            delay,
                            timeToLive,
                            maxAttempts)
                    .toRecord();
        }
    }
}

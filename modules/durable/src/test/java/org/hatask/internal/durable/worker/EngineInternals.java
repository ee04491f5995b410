package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.ResultPoller;
import org.hatask.internal.durable.transaction.Transaction;

/** Lets the tests of a store use package-private parts of the engine. */
public final class EngineInternals {

    private EngineInternals() {}

    /** Passes the name of the outcome to the action when the current transaction completes. */
    public static void onCompletion(Consumer<String> action) {
        Transaction.onCompletion(completion -> action.accept(completion.name()));
    }

    /** Writes a change as a worker does, checks that the result is WRITTEN, and returns the worker's copy of the record. */
    public static TaskRecord writeAsWorker(TaskStore store, TaskRecord running, UnaryOperator<TaskRecord> change)
            throws Exception {
        ClaimedTask claimed =
                new ClaimedTask(running.lease().worker(), mock(TaskDefinition.class), running, 0, 0, List.of(), null);
        try (ChangeWriter writer = new ChangeWriter(writer(store), () -> false, "ha-durable-writer")) {
            assertThat(writer.change(claimed, change::apply).get(30, TimeUnit.SECONDS))
                    .isEqualTo(ChangeWriter.WriteResult.WRITTEN);
        }
        return claimed.record();
    }

    /** Waits for the results of tasks, with a clock that the test advances. */
    public static final class Results {
        private final AtomicLong nanos = new AtomicLong();
        private final ResultPoller poller;

        public Results(TaskStore store) {
            poller = new ResultPoller(store, nanos::get);
        }

        /** Starts to wait for a task, and polls the store once after the given time. */
        public CompletableFuture<TaskRecord> pollAfter(Duration time, String taskId) {
            CompletableFuture<TaskRecord> result = poller.register(taskId);
            nanos.addAndGet(time.toNanos());
            poller.poll();
            return result;
        }
    }

    /** Returns a writer that submits no failure handlers. */
    public static TaskChanges writer(TaskStore store) {
        return new TaskChanges(store, change -> Optional.empty(), task -> {}, change -> {}, store::change);
    }
}

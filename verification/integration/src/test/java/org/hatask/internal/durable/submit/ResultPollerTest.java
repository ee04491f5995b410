package org.hatask.internal.durable.submit;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.HaException;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ResultPollerTest {

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final TaskStore store = stores.open();
    private final AtomicLong nanos = new AtomicLong();
    private final ResultPoller watch = new ResultPoller(store, nanos::get);

    private TaskRecord submit(String id) {
        return store.submit(List.of(
                        TaskRecord.submitted(id, "task", "[]", store.now(), "n1", null, Duration.ZERO, null, 1)))
                .get(0);
    }

    @Test
    void aPollCompletesAllWaitsOfAFinishedTask() {
        TaskRecord task = submit("t");
        CompletableFuture<TaskRecord> first = watch.register("t");
        CompletableFuture<TaskRecord> second = watch.register("t");
        TestWrites.write(store, Transitions.cancel(task, store.now()));

        watch.poll();

        assertThat(first).isCompletedWithValueMatching(end -> end.id().equals("t"));
        assertThat(second).isCompleted();
    }

    private TaskRecord submitFailed(String id) {
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.EXPIRED, "too late", null);
        TaskRecord failed = Transitions.failWithoutAttempt(submit(id), store.now(), failure);
        TestWrites.write(store, failed);
        return failed;
    }

    @Test
    void aLateNotificationOfAFailureDoesNotEndAWaitThatFollowsTheRetry() {
        TaskRecord failed = submitFailed("t");
        TestWrites.write(store, Transitions.retry(failed, store.now()));
        CompletableFuture<TaskRecord> afterRetry = watch.register("t");

        watch.notifyWaiters(failed);
        watch.readSignalled();

        assertThat(afterRetry).isNotDone();
    }

    @Test
    void aSlowReadOfAFailureEndsOnlyTheWaitsThatPrecedeIt() {
        TaskRecord failed = submitFailed("t");
        CompletableFuture<Void> read = new CompletableFuture<>();
        TaskStore observed = (TaskStore) Proxy.newProxyInstance(
                TaskStore.class.getClassLoader(), new Class<?>[] {TaskStore.class}, (proxy, method, arguments) -> {
                    Object answer = method.invoke(store, arguments);
                    read.complete(null);
                    return answer;
                });
        ResultPoller poller = new ResultPoller(observed, nanos::get);
        CompletableFuture<TaskRecord> beforeRetry = poller.register("t");
        CompletableFuture<TaskRecord> afterRetry = read.thenCompose(ignored -> {
            TestWrites.write(store, Transitions.retry(failed, store.now()));
            return poller.register("t");
        });

        poller.onSignal("t");
        poller.readSignalled();

        assertThat(beforeRetry).isCompleted();
        assertThat(afterRetry).isNotDone();
    }

    @Test
    void aWaitForAnUnknownTaskFailsAfterATimeout() {
        CompletableFuture<TaskRecord> end = watch.register("nobody");
        watch.poll();
        assertThat(end).isNotDone();

        for (int i = 0; i < 10; i++) {
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
            watch.poll();
        }

        assertThat(end).isCompletedExceptionally();
    }

    @Test
    void closingFailsThePendingAndLaterWaits() {
        submit("t");
        CompletableFuture<TaskRecord> end = watch.register("t");

        watch.close();

        assertThat(end).isCompletedExceptionally();
        assertThat(watch.register("t"))
                .failsWithin(Duration.ofSeconds(1))
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(HaException.class);
    }
}

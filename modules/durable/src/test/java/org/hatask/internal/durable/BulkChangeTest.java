package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.hatask.TaskState;
import org.hatask.spi.Lease;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.junit.jupiter.api.Test;

class BulkChangeTest {

    private static final Lease LEASE = new Lease("w.1", "n1");

    private final TaskStore store = new MemoryTaskStore(Clock.systemUTC(), 1000);
    private final List<String> told = new ArrayList<>();

    private void submit(String task, int count) {
        store.submit(IntStream.range(0, count)
                .mapToObj(i -> BuiltInStoreConformanceTest.task(task).build(store))
                .toList());
    }

    private TaskManager.BulkResult change(
            Set<TaskState> states, int atMost, Function<TaskRecord, Optional<TaskRecord>> step) {
        return new BulkChange(store, step, store::replace, task -> told.add(task.id())).run("mail", states, atMost);
    }

    private Optional<TaskRecord> cancelled(TaskRecord task) {
        return Optional.of(Transitions.cancel(task, store.now()));
    }

    private Optional<TaskRecord> leasedMeanwhile(TaskRecord task) {
        if (task.state() == TaskState.PENDING) {
            assertThat(store.replace(List.of(task.leasedTo(LEASE)))).containsExactly(true);
        }
        return cancelled(task);
    }

    @Test
    void allOfTheNameAreChangedPageByPage() {
        submit("mail", 250);
        submit("bill", 10);

        assertThat(change(Set.of(TaskState.PENDING), 1000, this::cancelled))
                .isEqualTo(new TaskManager.BulkResult(250, false));
        assertThat(told).hasSize(250).doesNotHaveDuplicates();
        assertThat(store.counts().byState().get(TaskState.PENDING)).isEqualTo(10);
    }

    @Test
    void exactlyTheLimitLeavesNoMoreTasks() {
        submit("mail", 250);

        assertThat(change(Set.of(TaskState.PENDING), 249, this::cancelled))
                .isEqualTo(new TaskManager.BulkResult(249, true));
        assertThat(change(Set.of(TaskState.PENDING), 1, this::cancelled))
                .isEqualTo(new TaskManager.BulkResult(1, false));
    }

    @Test
    void skippedTasksDoNotBlockTheOthers() {
        submit("mail", 150);
        Set<String> newest = Set.copyOf(store.list(new TaskQuery("mail", Set.of(), null, 100)).stream()
                .map(TaskRecord::id)
                .toList());

        assertThat(change(
                        Set.of(TaskState.PENDING),
                        50,
                        task -> newest.contains(task.id()) ? Optional.empty() : cancelled(task)))
                .isEqualTo(new TaskManager.BulkResult(50, false));
    }

    @Test
    void aConcurrentlyChangedTaskIsChangedIfItStillMatches() {
        submit("mail", 3);

        assertThat(change(Set.of(TaskState.PENDING, TaskState.LEASED), 10, this::leasedMeanwhile))
                .isEqualTo(new TaskManager.BulkResult(3, false));
        assertThat(store.counts().byState().get(TaskState.CANCELLED)).isEqualTo(3);
    }

    @Test
    void aConcurrentlyChangedTaskIsSkippedIfItNoLongerMatches() {
        submit("mail", 3);

        assertThat(change(Set.of(TaskState.PENDING), 10, this::leasedMeanwhile))
                .isEqualTo(new TaskManager.BulkResult(0, false));
        assertThat(told).isEmpty();
        assertThat(store.counts().byState().get(TaskState.LEASED)).isEqualTo(3);
    }
}

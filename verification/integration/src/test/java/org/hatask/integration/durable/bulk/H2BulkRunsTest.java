package org.hatask.integration.durable.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.CANCELLED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.PARKED;
import static org.hatask.TaskState.RETRY_WAIT;
import static org.hatask.TaskState.SUCCEEDED;

import io.micrometer.context.ContextRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.SnoozeException;
import org.hatask.integration.TaskOperator;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.support.Extended;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** Adds the cases that do not depend on the database. */
class H2BulkRunsTest extends BulkRunsTest {

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    H2BulkRunsTest(HaTestCluster cluster) {
        super(cluster, "jdbc:h2:mem:bulk-" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", "sa");
    }

    @Test
    void tenantsNeverShareARun() {
        List<String> tenants = List.of("acme", "globex", "none");
        Map<Integer, String> seen = new ConcurrentHashMap<>();
        script.inEachRun = items -> items.forEach(item -> seen.put(item, TENANT.get() == null ? "none" : TENANT.get()));
        ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", TENANT);
        try {
            submit(90, item -> {
                TENANT.set(item % 3 == 2 ? null : tenants.get(item % 3));
                return tasks().prepare("index", List.of(item)).submit();
            });
            assertOneEffectExcept();
        } finally {
            TENANT.remove();
            ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
        }

        assertThat(seen)
                .hasSize(90)
                .allSatisfy((item, tenant) -> assertThat(tenant).isEqualTo(tenants.get(item % 3)));
    }

    @Test
    void prioritiesNeverShareARun() {
        submit(
                60,
                item -> tasks().prepare("index", List.of(item))
                        .priority(item % 2)
                        .submit());

        assertOneEffectExcept();
        assertThat(script.runs).allMatch(run -> run.stream().allMatch(item -> item % 2 == run.getFirst() % 2));
    }

    @Test
    void withOneSlotTheRunsGrowToTheirMaximumAndNeverOverlap() {
        AtomicInteger running = new AtomicInteger();
        AtomicBoolean overlapped = new AtomicBoolean();
        script.inEachRun = _ -> {
            overlapped.compareAndSet(false, running.incrementAndGet() > 1);
            List<Integer> _ = effects();
            running.decrementAndGet();
        };

        submit("oneSlot", 150);

        assertOneEffectExcept();
        assertThat(overlapped).isFalse();
        assertThat(script.runs).map(List::size).contains(20).allMatch(size -> size <= 20);
    }

    @Test
    void afterAFailedRunFurtherTasksAreJoinedAgain() {
        script.withBadItem = _ -> {
            throw new IllegalArgumentException("Bad item");
        };
        submit("oneSlot", 30);
        assertOnlyBadItemIs(FAILED);
        reset();

        submit("oneSlot", 150);

        assertOneEffectExcept();
        assertThat(script.runs).map(List::size).contains(20);
    }

    @Test
    void aBacklogThatNeverEndsDoesNotStarveAnotherName() {
        AtomicBoolean refills = new AtomicBoolean(true);
        script.inEachRun = items -> items.stream()
                .filter(_ -> refills.get())
                .forEach(item -> tasks().prepare("index", List.of(item)).submit());
        try {
            submit("index", 300);
            List<Integer> _ = awaitJoinedRun();

            String other = tasks().prepare("other").submit().id();

            assertThat(tasks().result(other, Void.class)).succeedsWithin(LONG);
        } finally {
            refills.set(false);
            await().until(() -> isIdle("index"));
        }
    }

    @Test
    void aRunCanWaitForAnotherTask() {
        script.inJoinedRun =
                _ -> tasks().result(tasks().prepare("other").submit().id(), Void.class)
                        .get();

        submit("withoutTransaction", 30);

        assertOneEffectExcept();
    }

    @Test
    void anItemThatRollsBackWithoutAnExceptionTakesNoOtherEffectWithIt() {
        script.withBadItem =
                _ -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();

        submit("index", 30);

        assertOnlyBadItemIs(SUCCEEDED);
    }

    @Test
    void onlyTheItemThatSnoozesWaits() {
        script.withBadItem = _ -> {
            throw new SnoozeException(Duration.ofDays(1));
        };

        submit("index", 30);

        assertOnlyBadItemIs(RETRY_WAIT);
    }

    @Test
    void onlyTheUnreadableMemberIsSetAside() {
        int unreadable = 15;
        TaskOperator operator = TaskOperator.at(cluster.node("n1"));
        operator.pause("index");
        try {
            submit("index", 30);
            assertThat(outside.update(
                            "UPDATE ha_task SET arguments = REPLACE(arguments, '[15]', '[{}]')"
                                    + " WHERE id = ? AND arguments LIKE '%[15]%'",
                            ids.get(unreadable)))
                    .isOne();
        } finally {
            operator.resume("index");
        }

        await().until(() -> record(unreadable).isUnreadable());
        List<Integer> others = allExcept(List.of(unreadable));
        awaitState(others, SUCCEEDED);
        assertThat(effects()).containsExactlyInAnyOrderElementsOf(others);
        assertThat(records(others)).extracting(TaskRecord::failures).containsOnly(0);
        assertThat(records(others)).as("the tasks of its run").anyMatch(task -> task.attempt() == 2);
    }

    @Test
    void withoutATransactionOnlyTheItemThatThrowsFailsAndTheOthersRunAtLeastOnce() {
        script.withBadItem = _ -> {
            throw new IllegalArgumentException("Bad item");
        };

        submit("withoutTransaction", 30);

        List<Integer> _ = awaitJoinedRun();
        awaitState(List.of(script.badItem()), FAILED);
        assertSuccessExcept(script.badItem());
        assertThat(effects()).containsAll(ids.keySet());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Extended
    void aCancellationInterruptsTheRunAndOnlyTheOtherMembersStartAgain(int position) {
        script.inJoinedRun = _ -> script.hang();
        submit("index", 30);
        int cancelled = awaitJoinedRun().get(position);

        assertThat(tasks().cancel(ids.get(cancelled))).isTrue();

        awaitState(List.of(cancelled), CANCELLED);
        assertOneEffectExcept(cancelled);
        assertThat(script.runsWith(cancelled)).hasSize(1);
    }

    @Test
    @Extended
    void onlyTheItemThatHangsTimesOut() {
        script.withBadItem = _ -> script.hang();

        submit("timed", 100);

        assertOnlyBadItemTimesOut();
    }

    /** The run keeps one of the two slots. That must not bar its first member, which is not the cause. */
    @Test
    @Extended
    void aRunThatIgnoresItsInterruptBarsNoMember() {
        script.inJoinedRun = _ -> script.hangAndIgnoreInterrupts();

        submit("twoSlots", 30);

        assertOneEffectExcept();
    }

    @Test
    @Extended
    void onlyTheItemThatCrashesItsNodeIsParked() {
        AtomicBoolean crashes = new AtomicBoolean();
        script.withBadItem = _ -> {
            crashes.set(true);
            script.hang();
        };
        submit("index", 100);
        List<Integer> _ = awaitJoinedRun();

        await().atMost(LONG.multipliedBy(3)).pollInSameThread().until(() -> {
            if (crashes.getAndSet(false)) {
                crash();
            }
            // Skips the minute that a task waits after a repeated crash.
            records(ids.keySet()).stream()
                    .filter(task -> task.isWaiting() && task.nodeDeaths() > 0)
                    .forEach(task -> tasks().runNow(task.id()));
            return record(script.badItem()).state() == PARKED && isIdle("index");
        });

        assertOnlyBadItemIs(PARKED);
    }

    @Test
    @Extended
    void theThenTaskRunsOnceWhileAnOlderNodeClaimsChildrenToo() {
        script.inEachRun = _ -> script.olderNodeRuns.get();
        crash(); // The failures of other tests may have marked the node, which would leave all children to n2.
        start("n2", true);
        try {
            submitBatch("upgraded", 100);

            assertOneEffectExcept();
            assertThenTaskSees("100 succeeded, 0 failed, 100 effects");
            assertThat(records(ids.keySet())).extracting(TaskRecord::lastNode).containsOnly("n1", "n2");
        } finally {
            cluster.kill("n2");
        }
    }
}

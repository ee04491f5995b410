package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.StoreInternals;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.internal.durable.FlakyStore.NetworkState;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Tests that a task which must not run twice is recorded as running only when its method is about to be called. */
@HaClusterTest(
        nodes = 2,
        classes = DurableStartTest.Application.class,
        properties = {
            "ha.task-store.type=jdbc",
            "ha.durable.poll-interval=50ms",
            "ha.durable.lease=30s",
            "ha.durable.slots=1"
        })
@Timeout(120)
class DurableStartTest {

    private static final DurableStore STORE = StoreInternals.newStore();
    private static final Map<String, FlakyStore> LINES = new ConcurrentHashMap<>();
    private static final Map<String, AtomicInteger> RUNS = new ConcurrentHashMap<>();
    private static HaTestCluster nodes;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Desk.class)
    static class Application {

        @Bean(destroyMethod = "")
        DurableStore haTaskStore(Environment environment) {
            FlakyStore line = new FlakyStore(STORE);
            LINES.put(environment.getRequiredProperty("ha.node.id"), line);
            return line.store();
        }
    }

    @Component("desk")
    static class Desk {

        @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER, onNodeLoss = NodeLoss.FAIL)
        public void note(String trade) {
            RUNS.computeIfAbsent(trade, id -> new AtomicInteger()).incrementAndGet();
        }
    }

    @BeforeAll
    static void start(HaTestCluster cluster) {
        nodes = cluster;
    }

    @AfterEach
    void mend() {
        LINES.values().forEach(line -> line.set(NetworkState.CONNECTED));
    }

    private static TaskRecord task(String id) {
        return STORE.find(List.of(id)).get(0);
    }

    @ParameterizedTest
    @EnumSource(mode = Mode.EXCLUDE, names = "CONNECTED")
    void methodIsCalledOnceAndOnlyAfterItsStartIsRecorded(NetworkState trouble) {
        String trade = "t " + trouble;
        FlakyStore line = LINES.get(nodes.workers().get(0).id());
        AtomicInteger tries = new AtomicInteger();
        line.set(trouble, method -> ClaimFaults.isPartOfClaim(method) && tries.incrementAndGet() > 0);

        await().until(() -> tries.get() > 0);
        String id = nodes.master()
                .bean(HaTasks.class)
                .prepare("desk.note", trade)
                .submit()
                .id();
        int triesBefore = tries.get();
        await().until(() ->
                tries.get() >= triesBefore + 3 && (trouble == NetworkState.DISCONNECTED || task(id).claimNo() > 0));

        assertThat(RUNS).doesNotContainKey(trade);

        line.set(NetworkState.CONNECTED);

        await().until(() -> task(id).state() == TaskState.SUCCEEDED);
        assertThat(RUNS.get(trade)).hasValue(1);
        assertThat(task(id).attempts()).hasSize(1);
    }

    @Test
    void aTaskThatFailsOnNodeLossIsNeverClaimedInAdvance() {
        HaTasks tasks = nodes.master().bean(HaTasks.class);
        STORE.pause("desk.note");
        List<String> ids = IntStream.range(0, 100)
                .mapToObj(i -> tasks.prepare("desk.note", "short").submit().id())
                .toList();

        STORE.resume("desk.note");

        await().until(() -> STORE.find(ids).stream().allMatch(task -> task.state() == TaskState.SUCCEEDED));
        assertThat(STORE.find(ids)).flatExtracting(TaskRecord::attempts).noneMatch(TaskAttempt::excused);
    }
}

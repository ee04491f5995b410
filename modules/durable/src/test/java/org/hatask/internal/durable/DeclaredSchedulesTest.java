package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.HaSchedule;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.InvalidTaskException;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.execute.Tasks;
import org.hatask.spi.StoreUnavailableException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;

/** Schedules of {@code @Scheduled} while nodes of several versions start and stop. */
class DeclaredSchedulesTest {

    /** Each method is the same job in another version. */
    static class Versions {

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL)
        public void two() {}

        @Scheduled(cron = "0 */3 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL)
        public void three() {}

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "b", formerNames = "a", misfire = Misfire.RUN_ALL)
        public void renamed() {}

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "b", misfire = Misfire.RUN_ALL)
        public void withoutFormerName() {}

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "c", formerNames = "b", misfire = Misfire.RUN_ALL)
        public void renamedAgain() {}

        @Scheduled(cron = "0 */5 * * * *", zone = "UTC")
        @HaTask(
                name = "c",
                formerNames = {"a", "b"},
                misfire = Misfire.RUN_ALL)
        public void five() {}

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL, priority = 7)
        public void urgent() {}
    }

    private static final Instant START = Instant.parse("2026-06-01T12:00:30Z");
    private static final Map<String, TaskDefinition> TASKS = new HashMap<>();

    private Instant now = START;
    private MemoryTaskStore store = newStore();
    private final List<SchedulingNode> living = new ArrayList<>();
    private final List<Instant> runs = new ArrayList<>();
    private int started;
    private int writes;

    /** How many writes succeed before one fails, as if its node died. Negative for all. */
    private int writesUntilFailure = -1;

    private MemoryTaskStore newStore() {
        return new MemoryTaskStore(((InstantSource) () -> now).withZone(ZoneOffset.UTC), 1000);
    }

    private TaskStore countingStore() {
        return (TaskStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {TaskStore.class}, (proxy, method, arguments) -> {
                    if (Set.of("replace", "submit").contains(method.getName())) {
                        writes++;
                        if (writesUntilFailure-- == 0) {
                            throw new StoreUnavailableException("The store does not answer", null);
                        }
                    }
                    try {
                        return method.invoke(store, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static TaskDefinition task(String method) {
        return TASKS.computeIfAbsent(method, any -> Tasks.of(Versions.class, method));
    }

    private Node member(String version) {
        started++;
        return aNode("n" + started, "i" + started).at("http://h:1").build().withVersion(version);
    }

    private SchedulingNode start(String version, String... methods) {
        return start(member(version), methods);
    }

    private SchedulingNode start(Node self, String... methods) {
        SchedulingNode node = new SchedulingNode(
                countingStore(),
                new ClusterState(self, Runnable::run),
                event -> {},
                Stream.of(methods).map(DeclaredSchedulesTest::task).toArray(TaskDefinition[]::new));
        living.add(node);
        node.declared.track(Set.of("a", "b", "c"));
        return node.start();
    }

    private void stop(SchedulingNode... nodes) {
        for (SchedulingNode node : nodes) {
            node.stop();
            living.remove(node);
        }
        settle();
    }

    /** Runs rounds on all nodes, and checks that the writes end. */
    private void settle() {
        for (int round = 0; round < 4; round++) {
            writes = 0;
            living.forEach(node -> node.declared.reconcile());
        }
        assertThat(writes).as("writes in the steady state").isZero();
    }

    /** Lets every node execute the runs that are due under one of its names. */
    private void runDue() {
        for (SchedulingNode node : living) {
            Map<String, ClaimRequest.Claimable> wanted = node.registry.signatures().entrySet().stream()
                    .collect(Collectors.toMap(
                            Map.Entry::getKey,
                            task -> new ClaimRequest.Claimable(task.getValue(), 0, Set.of(), NodeLoss.RERUN)));
            ClaimRequest request = new ClaimRequest(new Lease(node.worker, "n"), wanted, Duration.ZERO, 1, false);
            for (List<TaskRecord> due = store.claim(request); !due.isEmpty(); due = store.claim(request)) {
                runs.add(TaskRuns.scheduledTime(due.get(0)).orElseThrow());
                store.replace(List.of(Transitions.markSucceeded(due.get(0), now, "null")));
            }
        }
    }

    private void pass(int minutes) {
        for (int i = 0; i < minutes; i++) {
            now = now.plusSeconds(60);
            settle();
            runDue();
        }
    }

    private List<Long> minutesOfRuns() {
        return runs.stream()
                .map(run -> Duration.between(START.minusSeconds(30), run).toMinutes())
                .toList();
    }

    private static HaSchedule schedule(SchedulingNode node) {
        return node.schedules
                .find(node.registry.all().iterator().next().name(), "")
                .orElseThrow();
    }

    private void assertTimesOf(String method) {
        settle();
        for (SchedulingNode node : living) {
            assertThat(schedule(node).timings()).isEqualTo(task(method).timings());
        }
    }

    @Test
    void theScheduleHasThePriorityOfTheNewestVersion() {
        start((String) null, "two");
        SchedulingNode canary = start((String) null, "urgent");
        pass(1);
        assertThat(store.find("a", Schedules.KEY).orElseThrow().flow().priority())
                .isEqualTo(7);

        stop(canary);
        pass(1);

        assertThat(store.find("a", Schedules.KEY).orElseThrow().flow().priority())
                .isZero();
    }

    @Test
    void aCanaryThatStopsGivesTheTimesBack() {
        start((String) null, "two");
        pass(2);
        SchedulingNode canary = start((String) null, "three");
        assertTimesOf("three");
        pass(5);

        stop(canary);

        assertTimesOf("two");
        pass(3);
        assertThat(minutesOfRuns()).containsExactly(2L, 3L, 6L, 8L, 10L);
    }

    @Test
    void theLastOldNodeThatRestartsDoesNotBecomeTheNewest() {
        SchedulingNode old = start((String) null, "two");
        start((String) null, "three");
        stop(old);
        pass(5);

        old = start((String) null, "two");
        assertTimesOf("three");

        stop(old);
        now = now.plus(Declarations.RETENTION);
        start((String) null, "two"); // A later release has the first times again.
        assertTimesOf("two");
    }

    @ParameterizedTest
    @CsvSource({
        "1.10.0, 1.9.3, two",
        "v2, v1, two",
        "2.0-SNAPSHOT, 1.9, two",
        "1.9, 1.10, three",
        "1.0, 1.0.0, three",
        "9f3a2c1, 1b7d0e4, three",
        "9876543, 1234567, three",
        "2.0, , three"
    })
    void theHigherVersionWinsOrElseTheLaterOne(String first, String second, String winner) {
        start(first, "two");
        start(second, "three");

        assertTimesOf(winner);
    }

    @Test
    void aScheduleEndsWithItsLastNodeAndReturnsWithItsOverride() {
        SchedulingNode declaring = start("1", "two");
        Timing override = task("three").timings().get(0);
        declaring.schedules.override("a", "", override);
        SchedulingNode without = start("2");
        pass(3);

        stop(declaring);
        assertThat(without.schedules.list(10)).isEmpty();
        assertThat(UnrunnableTasks.find(store.waiting(), List.of(member("2").withTasks(Map.of()))))
                .isEmpty();
        pass(6);

        SchedulingNode sameTimes = start("3", "three");
        pass(1);
        assertThat(minutesOfRuns()).containsExactly(3L, 6L, 9L);
        stop(sameTimes, without);
        SchedulingNode back = start("1", "two");
        assertTimesOf("three");
        back.schedules.override("a", "", null);
        assertTimesOf("two");
    }

    @Test
    void aScheduleThatEndedLongAgoStartsAnew() {
        SchedulingNode declaring = start("1", "two");
        start("2");
        stop(declaring);
        now = now.plus(DeclaredSchedules.RESUMABLE_FOR);
        pass(1);
        assertThat(store.waiting()).isEmpty();

        start("3", "two");
        pass(1);

        assertThat(runs).hasSize(1);
    }

    @Test
    void aDispatcherEndsNoSchedule() {
        SchedulingNode declaring = start("1", "two");
        Node worker = member("1");
        SchedulingNode dispatcher = start(new Node(
                worker.id(), worker.incarnation(), worker.uri(), worker.state(), false, false, 1, null, START));

        stop(declaring);

        assertThat(dispatcher.schedules.find("a", "")).isPresent();
    }

    @Test
    void aChainOfRenamesAndItsRollbackKeepOneSchedule() {
        SchedulingNode previous = start("1", "two");
        previous.schedules.override("a", "", task("three").timings().get(0));
        int version = 1;
        for (String method : List.of("renamed", "withoutFormerName", "renamedAgain", "renamed", "two")) {
            SchedulingNode next = start(String.valueOf(++version), method);
            pass(3);
            stop(previous);
            pass(3);
            previous = next;
        }

        assertThat(minutesOfRuns()).containsExactly(3L, 6L, 9L, 12L, 15L, 18L, 21L, 24L, 27L, 30L);
        assertThat(previous.schedules.list(10))
                .singleElement()
                .satisfies(schedule -> assertThat(schedule.totals().runs()).isEqualTo(10));
    }

    @Test
    void listsAndCountsOmitFormerNamesAndEndedSchedules() {
        SchedulingNode renamed = start("1", "renamed");
        assertThat(renamed.schedules.list(10)).extracting(HaSchedule::task).containsExactly("b");

        SchedulingNode without = start("2");
        stop(renamed);

        assertThat(without.schedules.list(10)).isEmpty();
        assertThat(store.counts().byTask()).isEmpty();
    }

    @Test
    void aPauseMovesWithTheSchedule() {
        SchedulingNode old = start("1", "two");
        store.pause("a");
        SchedulingNode renamed = start("2", "renamed");
        stop(old, renamed);
        stop(start("2", "renamed"));

        start("3", "withoutFormerName");
        pass(4);

        assertThat(runs).isEmpty();
    }

    @Test
    void formerNamesThatAreAddedLateJoinTheTwoSchedules() {
        start("1", "two");
        start("2", "withoutFormerName");
        pass(2);
        start("3", "renamed");
        pass(4);

        assertThat(minutesOfRuns()).containsExactly(2L, 2L, 4L, 6L);
    }

    @Test
    void aFormerNameCanBeUsedForANewTaskLater() {
        stop(start("1", "renamed"));

        start("2", "withoutFormerName", "three");
        pass(3);

        assertThat(minutesOfRuns()).containsExactly(2L, 3L);
    }

    @Test
    void aFormerNameMustBeUnique() {
        assertThatThrownBy(() -> new TaskRegistry(List.of(task("two"), task("renamed"))))
                .isInstanceOf(InvalidTaskException.class)
                .hasMessageContaining("former name 'a', which is also the name of task 'a'");
        assertThatThrownBy(() -> new TaskRegistry(List.of(task("renamed"), task("five"))))
                .hasMessageContaining("also a former name of task 'b'");
    }

    /**
     * Starts and stops nodes in random order, and lets writes fail in the middle of a round. No time may run twice, and the times are those
     * of the highest living version. If all versions have the same times, none may be missing either.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void versionsComeAndGoInRandomOrder(boolean sameTimes) {
        List<String> versions = sameTimes
                ? List.of("two", "renamed", "withoutFormerName", "renamedAgain")
                : List.of("two", "three", "renamed", "five");
        Logger log = (Logger) LoggerFactory.getLogger(DeclaredSchedules.class);
        log.setLevel(Level.WARN);
        try {
            for (int seed = 0; seed < 60; seed++) {
                history(seed, versions);
                assertThat(runs).as("seed %d", seed).isSorted().doesNotHaveDuplicates();
                if (sameTimes) {
                    assertThat(runs)
                            .as("seed %d", seed)
                            .hasSize((int) Duration.between(START.minusSeconds(30), now)
                                            .toMinutes()
                                    / 2);
                }
            }
        } finally {
            log.setLevel(null);
        }
    }

    private void history(int seed, List<String> versions) {
        Random random = new Random(seed);
        now = START;
        store = newStore();
        living.clear();
        runs.clear();
        Map<SchedulingNode, Integer> versionOf = new HashMap<>();
        stop(start("1", "renamed")); // Links the names, as a rollout in order would have.
        for (int step = 0; step < 40 || living.isEmpty(); step++) {
            if (living.size() > random.nextInt(4)) {
                living.remove(random.nextInt(living.size())).stop();
            } else {
                int version = random.nextInt(versions.size());
                versionOf.put(start(String.valueOf(version), versions.get(version)), version);
            }
            if (!living.isEmpty()) {
                SchedulingNode unlucky = living.get(random.nextInt(living.size()));
                writesUntilFailure = random.nextInt(4);
                try {
                    unlucky.declared.reconcile();
                } catch (StoreUnavailableException e) {
                    unlucky.stop();
                    living.remove(unlucky);
                }
                writesUntilFailure = -1;
                runDue();
            }
            pass(random.nextInt(3));
            living.stream()
                    .map(versionOf::get)
                    .max(Comparator.naturalOrder())
                    .ifPresent(newest -> assertTimesOf(versions.get(newest)));
        }
        pass(1);
    }
}

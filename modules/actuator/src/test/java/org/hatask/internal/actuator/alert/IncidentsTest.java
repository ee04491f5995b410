package org.hatask.internal.actuator.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.actuator.alert.Incident.THROWS;
import static org.hatask.internal.actuator.alert.SimulatedCluster.DAY;
import static org.hatask.internal.actuator.alert.SimulatedCluster.HOUR;
import static org.hatask.internal.actuator.alert.SimulatedCluster.MINUTE;
import static org.hatask.internal.dispatch.SimulatedClock.MILLI;
import static org.hatask.internal.dispatch.SimulatedClock.SECOND;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.internal.actuator.alert.Incident.Effect;
import org.hatask.internal.actuator.alert.Incident.Play;
import org.hatask.internal.actuator.alert.SimulatedCluster.Run;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.SimulatedClock;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.HttpStatus;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.server.ResponseStatusException;

/**
 * Plays incidents and healthy days on a {@link SimulatedCluster} with the default settings, and judges the status and the chat. Prints a
 * table of the results. {@code -Dincidents.seeds=20} tries more seeds, and {@code -Dincidents.only=hang} selects rows by their names.
 */
class IncidentsTest {

    @SuppressWarnings("unused")
    static class Shop {
        @HaTask
        public void price() {}

        @HaTask(retry = @Retry(maxAttempts = 3, noRetryFor = IllegalArgumentException.class))
        public void redeem() {}

        @HaTask(timeout = "10s")
        public void quote() {}

        @HaTask(slots = 1)
        public void render() {}

        @HaTask(slots = 8)
        public void convert() {}

        @HaTask(role = Role.MASTER)
        public void book() {}

        @HaTask(role = Role.MASTER, timeout = "10s")
        public void reserve() {}

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        public void mail() {}

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1000))
        public void export() {}

        @HaTask(delivery = Delivery.DURABLE, slots = 1)
        public void print() {}

        @HaTask(delivery = Delivery.DURABLE, slots = 4)
        public void scan() {}

        @Scheduled(cron = "0 * * * * *")
        @HaTask(retry = @Retry(maxAttempts = 1))
        public void sync() {}
    }

    private static final TaskDefinition PLAIN = Tasks.of(Shop.class, "price");
    private static final TaskDefinition RETRIED = Tasks.of(Shop.class, "redeem");
    private static final TaskDefinition TIMEOUT_10S = Tasks.of(Shop.class, "quote");
    private static final TaskDefinition ONE_SLOT = Tasks.of(Shop.class, "render");
    private static final TaskDefinition EIGHT_SLOTS = Tasks.of(Shop.class, "convert");
    private static final TaskDefinition MASTER = Tasks.of(Shop.class, "book");
    private static final TaskDefinition MASTER_TIMEOUT_10S = Tasks.of(Shop.class, "reserve");
    private static final TaskDefinition STORED = Tasks.of(Shop.class, "mail");
    private static final TaskDefinition STORED_FOR_DAYS = Tasks.of(Shop.class, "export");
    private static final TaskDefinition STORED_ONE_SLOT = Tasks.of(Shop.class, "print");
    private static final TaskDefinition STORED_FOUR_SLOTS = Tasks.of(Shop.class, "scan");
    private static final TaskDefinition SCHEDULED = Tasks.of(Shop.class, "sync");

    /** The seconds between the calls of ten tasks. The rarest one is named only after half an hour. */
    private static final List<Integer> MIXED_PERIODS = List.of(1, 2, 3, 5, 10, 20, 30, 45, 60, 80);

    private static final Effect NONE = (play, usual) -> usual;
    private static final Effect THROW = (play, usual) -> THROWS;
    private static final Effect HANG = (play, usual) -> Run.taking(play.remaining() + usual.nanos());
    private static final Effect HANG_DEAF = (play, usual) -> new Run(play.remaining() + usual.nanos(), null, true);

    private static final List<String> incidentRows = new ArrayList<>();
    private static final List<String> healthyRows = new ArrayList<>();

    private static Effect throwIn(double share) {
        return (play, usual) -> play.cluster.random.nextDouble() < share ? THROWS : usual;
    }

    private static Incident taskThrows(String name, TaskDefinition task, long duration, Effect effect) {
        return new Incident(name, task, duration, effect).namedWithin(120).showsTypeOfException();
    }

    private static Incident taskHangs(String name, TaskDefinition task, Effect effect, int namedWithin) {
        return new Incident(name, task, (namedWithin + 90) * SECOND, effect)
                .namedWithin(namedWithin)
                .sparesOtherCalls();
    }

    private static Incident nodeThrows(String name, TaskDefinition task, Effect effect) {
        return new Incident(name, task, 11 * MINUTE, effect).onlyOn("n1").namedWithin(600);
    }

    private static Incident badNode(String name, TaskDefinition task, Effect effect) {
        return new Incident(name, task, 2 * MINUTE, effect).onlyOn("n1");
    }

    private static Incident deployment(String name, boolean startsFirst, boolean oldestFirst) {
        return taskThrows("all throw, deployment " + name, PLAIN, 10 * MINUTE, THROW)
                .at(3 * MINUTE, (cluster, task) -> cluster.deploy(startsFirst, oldestFirst))
                .staysNamed()
                .oneMessageAndItsEnd();
    }

    private static Incident rejection(String name, Throwable error) {
        return new Incident(name, RETRIED, 5 * MINUTE, (play, usual) -> Run.throwing(error)).isSilent();
    }

    static Stream<Incident> sample() {
        return selected(
                taskThrows("95 % throw", PLAIN, 5 * MINUTE, throwIn(0.95)).oneMessageAndItsEnd(),
                taskHangs("all time out after 10 s", TIMEOUT_10S, HANG, 130).oneMessageAndItsEnd(),
                nodeThrows("one node throws", PLAIN, THROW).within(60, "marked", Play::marked),
                new Incident("nothing fails", PLAIN, MINUTE, NONE)
                        .isSilent()
                        .expect("no write", play -> play.cluster.writes == 0));
    }

    static Stream<Incident> failingTasks() {
        Effect flapping = (play, usual) -> play.elapsed() / (2 * MINUTE) % 2 == 0 ? THROWS : usual;
        Effect mostlyHanging =
                (play, usual) -> play.cluster.random.nextDouble() < 0.95 ? HANG.apply(play, usual) : usual;
        return selected(
                taskThrows("all throw", PLAIN, 5 * MINUTE, THROW).oneMessageAndItsEnd(),
                taskThrows("all throw, with retries", RETRIED, 4 * MINUTE, THROW)
                        .oneMessageAndItsEnd(),
                taskThrows("all throw, MASTER task", MASTER, 4 * MINUTE, THROW).oneMessageAndItsEnd(),
                taskThrows("all throw, stored, tasks-failed is open", STORED, 4 * MINUTE, THROW)
                        .at(-100 * SECOND, (cluster, task) -> cluster.call(task, THROWS))
                        .oneMessageAndItsEnd()
                        .expect(
                                "message of tasks-failed",
                                play -> play.operator.messages.stream()
                                        .anyMatch(message -> message.isOnlyAbout(Runbook.TASKS_FAILED))),
                new Incident("all throw for 110 s", PLAIN, 110 * SECOND, THROW)
                        .blamesNoOther()
                        .expect("at most two messages", play -> play.operator.messages.size() <= 2),
                taskThrows("partner flaps every two minutes", PLAIN, 14 * MINUTE, flapping)
                        .oneMessageAndItsEnd(),
                deployment("starts first", true, true),
                deployment("stops first", false, true),
                deployment("youngest first", true, false),
                taskThrows("all throw, first member crashes", PLAIN, 10 * MINUTE, THROW)
                        .at(3 * MINUTE, (cluster, task) -> cluster.crash(cluster.members.get(0)))
                        .at(4 * MINUTE, (cluster, task) -> cluster.start(Duration.ZERO))
                        .staysNamed()
                        .oneMessageAndItsEnd(),
                taskThrows("60 stored tasks retry, nodes are replaced", STORED_FOR_DAYS, 12 * MINUTE, THROW)
                        .nodes(2)
                        .callsEndAfter(MINUTE)
                        .at(4 * MINUTE, (cluster, task) -> cluster.deploy(true, true))
                        .staysNamed(),
                new Incident("60 stored tasks at once keep retrying", STORED_FOR_DAYS, 10 * MINUTE, THROW)
                        .callsEndAfter(0)
                        .at(SECOND, (cluster, task) -> {
                            for (int i = 0; i < 60; i++) {
                                cluster.call(task, Run.taking(MILLI));
                            }
                        })
                        .namedWithin(480),
                taskThrows("all throw, 30 nodes", PLAIN, 3 * MINUTE, THROW)
                        .nodes(30)
                        .callsPerSecond(10)
                        .at(2 * MINUTE, (cluster, task) -> cluster.writes = 0)
                        // Two minutes follow, in which each node also withdraws its mark.
                        .expect("about one write a second", play -> play.cluster.writes <= 210),
                taskThrows("all throw, MASTER task, 30 nodes", MASTER, 3 * MINUTE, THROW)
                        .nodes(30),
                taskThrows("all throw, standalone", PLAIN, 4 * MINUTE, THROW)
                        .standalone()
                        .oneMessageAndItsEnd(),
                new Incident("all throw, coordination store is down", PLAIN, 5 * MINUTE, THROW)
                        .at(-30 * SECOND, (cluster, task) -> cluster.storeDownSince = cluster.instant())
                        .at(5 * MINUTE, (cluster, task) -> cluster.restoreStore())
                        .namedWithin(300),
                taskHangs("95 % time out after 10 s", TIMEOUT_10S, mostlyHanging, 130)
                        .oneMessageAndItsEnd(),
                taskHangs("all time out, interrupts are ignored", TIMEOUT_10S, HANG_DEAF, 190)
                        .oneMessageAndItsEnd(),
                taskHangs("all hang", PLAIN, HANG, 240),
                taskHangs("all hang, one slot", ONE_SLOT, HANG, 240),
                taskHangs("all hang, eight slots", EIGHT_SLOTS, HANG, 240).nodes(2),
                taskHangs("all hang, one node with one slot", ONE_SLOT, HANG, 780)
                        .nodes(1),
                new Incident("ten bad calls in a row", PLAIN, 10 * SECOND, THROW).isSilent(),
                new Incident("ten bad calls in a row, MASTER task", MASTER, 10 * SECOND, THROW).isSilent(),
                new Incident("ten poison tasks retry among good ones", STORED_FOR_DAYS, 10 * MINUTE, NONE)
                        .at(0, (cluster, task) -> callInARow(cluster, task, 10))
                        .callsEndAfter(MINUTE)
                        .isSilent(),
                rejection("all snooze", new SnoozeException(Duration.ofSeconds(1))),
                rejection("all throw a declared error", new IllegalArgumentException()),
                rejection("all throw a client error", new ResponseStatusException(HttpStatus.CONFLICT)));
    }

    /** The limits for the steering are the measured times, with a margin for other seeds. */
    static Stream<Incident> badNodes() {
        Effect slow = (play, usual) -> Run.taking(5 * SECOND);
        return selected(
                nodeThrows("one node throws in four of five", PLAIN, throwIn(0.8)),
                nodeThrows("one node throws, stored", STORED, THROW),
                nodeThrows("one node throws, its clock is ahead", PLAIN, THROW)
                        .nodes(2)
                        .skewOfFirstNode(Duration.ofHours(1)),
                nodeThrows("one node throws, its clock is behind", PLAIN, THROW)
                        .nodes(2)
                        .skewOfFirstNode(Duration.ofHours(-1)),
                nodeThrows("one node throws, and is drained", PLAIN, THROW)
                        .at(8 * MINUTE, (cluster, task) -> {
                            SimulatedMember blamed = cluster.members.get(0);
                            blamed.publish(blamed.view().self().withState(NodeState.DRAINED));
                        })
                        .at(9 * MINUTE, (cluster, task) -> cluster.writes = 0)
                        .expect("no write after the drain", play -> play.cluster.writes <= 1),
                badNode("one node hangs, 5 calls a second", PLAIN, HANG)
                        .callsPerSecond(5)
                        .blamesNoOther()
                        .within(60, "moved", Play::workMoved),
                badNode("one node hangs, one slot", ONE_SLOT, HANG)
                        .blamesNoOther()
                        .within(10, "moved", Play::workMoved),
                badNode("one node ignores interrupts", TIMEOUT_10S, HANG_DEAF)
                        .blamesNoOther()
                        .within(25, "moved", Play::workMoved)
                        .within(45, "new master", Play::masterMoved),
                badNode("one node is slow, 5 calls a second", PLAIN, slow)
                        .callsPerSecond(5)
                        .blamesNoOther()
                        .within(60, "moved", Play::workMoved),
                badNode("one node is unready", PLAIN, NONE)
                        .at(0, (cluster, task) -> cluster.members.get(0).unreadiness = "it refuses traffic")
                        .at(2 * MINUTE, (cluster, task) -> cluster.members.get(0).unreadiness = null)
                        .blamesNoOther()
                        .within(5, "moved", Play::workMoved)
                        .within(15, "new master", Play::masterMoved),
                badNode("the master is blocked", MASTER, HANG).within(50, "outage", Play::outage),
                badNode("the master times out", MASTER_TIMEOUT_10S, HANG).within(25, "new master", Play::masterMoved),
                badNode("the only master times out", MASTER_TIMEOUT_10S, HANG)
                        .nodes(1)
                        .within(55, "outage", Play::outage));
    }

    private static Incident storedTaskHangs(String name, TaskDefinition task, Effect effect, int postedWithin) {
        return new Incident(name, task, (postedWithin + 60) * SECOND, effect)
                .within(postedWithin, "long run posted", play -> play.posted(Runbook.LONG_RUN, task.name(), false));
    }

    /** The new nodes have seen no success, so they cannot count the task as stuck. */
    private static Incident hangsAfterRestart(String name, TaskDefinition task) {
        return storedTaskHangs(name, task, HANG, 300).nodes(3).at(0, (cluster, any) -> {
            for (SimulatedMember member : List.copyOf(cluster.members)) {
                cluster.crash(member);
                cluster.after(12 * SECOND, () -> cluster.start(Duration.ZERO));
            }
        });
    }

    static Stream<Incident> longRuns() {
        return selected(
                hangsAfterRestart("stored, all slots hang after a restart", STORED_FOUR_SLOTS),
                hangsAfterRestart("stored, all hang after a restart, slots are free", STORED)
                        .calling(STORED, 20 * SECOND),
                hangsAfterRestart("stored, one node's slots hang after a restart", STORED_FOUR_SLOTS)
                        .nodes(2)
                        .onlyOn("n3"),
                storedTaskHangs("stored, the only slot hangs", STORED_ONE_SLOT, HANG, 300)
                        .nodes(1),
                storedTaskHangs("stored, one hangs and no other is due", STORED, NONE, 300)
                        .callsEndAfter(0)
                        .at(0, (cluster, task) -> cluster.call(task, Run.taking(DAY))),
                storedTaskHangs("stored, one hangs among moving ones", STORED, NONE, 31 * 60)
                        .at(0, (cluster, task) -> cluster.call(task, Run.taking(DAY))),
                new Incident("stored, one takes 20 minutes among moving ones", STORED, 21 * MINUTE, NONE)
                        .at(0, (cluster, task) -> cluster.call(task, Run.taking(20 * MINUTE)))
                        .isSilent(),
                storedTaskHangs("a scheduled run hangs", SCHEDULED, HANG, 90).calling(SCHEDULED, MINUTE));
    }

    private static Incident nodeJoins(String name, long duration, Effect effect) {
        return new Incident(name, PLAIN, duration, effect)
                .nodes(3)
                .callsPerSecond(30)
                .onlyOn("n4")
                .at(0, (cluster, task) -> cluster.start(Duration.ZERO));
    }

    /** A node is slow after ten slow calls, and is named after two more minutes if it has lost its calls meanwhile. */
    static Stream<Incident> coldNodes() {
        Effect connects = (play, usual) -> Run.taking(play.remaining() + usual.nanos());
        Effect slow = (play, usual) -> Run.taking(3 * SECOND);
        Incident bursts = nodeJoins("a new node stays slow, rare bursts", 12 * MINUTE, slow)
                .callsEndAfter(0)
                .within(90, "marked", Play::marked)
                .isSilent();
        for (long start = MINUTE; start < 12 * MINUTE; start += 5 * MINUTE) {
            for (int i = 0; i < 300; i++) {
                bursts.at(start + i * 30 * MILLI, (cluster, task) -> cluster.call(task, Run.taking(100 * MILLI)));
            }
        }
        return selected(
                nodeJoins("a new node needs 8 s for a connection", 8 * SECOND, connects)
                        .watchedAfterEnd(2 * MINUTE)
                        .within(15, "marked", Play::marked)
                        .isSilent(),
                nodeJoins("a new node needs 3 s, 100 calls a second", 3 * SECOND, slow)
                        .callsPerSecond(100)
                        .within(15, "marked", Play::marked)
                        .isSilent(),
                nodeJoins("a new node stays slow", 4 * MINUTE, slow)
                        .within(15, "marked", Play::marked)
                        .within(10, "moved", Play::workMoved)
                        .namedWithin(150),
                bursts);
    }

    /** Ten tasks on three nodes fail for 30 minutes. The last tasks are durable. */
    private static Incident tenTasks(String name, List<Integer> periods, int durable) {
        List<TaskDefinition> tasks = IntStream.range(0, 10)
                .mapToObj(i -> Tasks.ofBean("shop" + i, Shop.class, i < 10 - durable ? "price" : "mail"))
                .toList();
        Incident incident = new Incident("ten tasks, " + name, tasks.get(0), 30 * MINUTE, THROW);
        for (int i = 0; i < tasks.size(); i++) {
            incident.calling(tasks.get(i), periods.get(i) * SECOND);
        }
        return incident.nodes(3).watchedAfterEnd(20 * MINUTE).blamesNoOther();
    }

    private static Incident databaseIsDown(String name, boolean coordinates, long duration) {
        return tenTasks(name, MIXED_PERIODS, 2)
                .at(-MINUTE, (cluster, task) -> cluster.coordinatesInDatabase = coordinates)
                .at(0, (cluster, task) -> cluster.stopDatabase())
                .at(duration, (cluster, task) -> cluster.startDatabase())
                .expect(
                        "the first message names the database",
                        play -> play.operator.messages.get(0).text().contains("Check the database"));
    }

    private static Incident flakyJob(int minutes) {
        long period = minutes * MINUTE;
        Effect everyThird = (play, usual) -> play.cluster.now() / period % 3 == 0 ? THROWS : usual;
        return new Incident("every third run fails, period " + minutes + " min", SCHEDULED, 12 * period, everyThird)
                .calling(SCHEDULED, period)
                .watchedAfterEnd(5 * MINUTE + 4 * period)
                .atMostMessages(2)
                .within(3 * minutes * 60 + 60, "posted", play -> play.posted(Runbook.TASKS_FAILED, "bean.sync", false))
                .within(16 * minutes * 60 + 300, "ended", play -> play.posted(Runbook.TASKS_FAILED, "bean.sync", true));
    }

    static Stream<Incident> commonCauses() {
        return selected(
                tenTasks("mixed rates", MIXED_PERIODS, 0).atMostMessages(8).postsEachFailingTask(),
                tenTasks("mixed rates, three durable", MIXED_PERIODS, 3)
                        .atMostMessages(8)
                        .postsEachFailingTask(),
                tenTasks("durable", List.of(2, 3, 4, 5, 6, 8, 10, 15, 20, 30), 10)
                        .atMostMessages(8)
                        .postsEachFailingTask(),
                databaseIsDown("coordinating database is down", true, 30 * MINUTE)
                        .atMostMessages(6),
                databaseIsDown("coordinating database is down, 5 nodes", true, 30 * MINUTE)
                        .nodes(5)
                        .atMostMessages(10),
                databaseIsDown("database is down, ZooKeeper is up", false, 30 * MINUTE)
                        .atMostMessages(2),
                databaseIsDown("failing outlasts the database", true, 10 * MINUTE)
                        .within(13 * 60, "posted", play -> play.posted(Runbook.TASK_FAILING, "shop0.price", false)),
                tenTasks("ZooKeeper is down", MIXED_PERIODS, 0)
                        .at(0, (cluster, task) -> cluster.storeDownSince = cluster.instant())
                        .at(30 * MINUTE, (cluster, task) -> cluster.restoreStore())
                        .atMostMessages(6),
                flakyJob(1),
                flakyJob(2),
                flakyJob(10));
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("sample")
    void commonIncidentsMeetTheirTargets(Incident incident) {
        play(incident);
    }

    @Extended
    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource({"failingTasks", "badNodes", "longRuns", "coldNodes", "commonCauses"})
    void otherIncidentsMeetTheirTargets(Incident incident) {
        play(incident);
    }

    private static void play(Incident incident) {
        List<String> misses = new ArrayList<>();
        seeds().forEach(seed -> {
            Play play = incident.new Play(seed);
            incidentRows.add(play.row());
            if (!play.missedTargets().isEmpty()) {
                misses.add("%s, seed %d: %s%n%s".formatted(incident, seed, play.missedTargets(), play.operator.chat()));
            }
        });
        assertThat(misses).isEmpty();
    }

    /**
     * A healthy load with a deployment every day.
     *
     * @param pause the mean time between two calls
     * @param badCallsInARow how many such calls come once an hour
     */
    record Load(
            String name,
            long duration,
            int nodes,
            TaskDefinition task,
            long pause,
            Function<Random, Run> calls,
            int badCallsInARow) {

        @Override
        public String toString() {
            return name;
        }
    }

    private static Function<Random, Run> badInput(double share) {
        return random -> random.nextDouble() < share ? THROWS : logNormal(random, 0.3, 0.5);
    }

    private static Run logNormal(Random random, double medianSeconds, double sigma) {
        return Run.taking((long) (medianSeconds * SECOND * Math.exp(sigma * random.nextGaussian())));
    }

    /** Thirty days in total. */
    static Stream<Load> healthyLoads() {
        Function<Random, Run> uneven = random -> logNormal(random, 1.5, 1.5);
        return selected(
                new Load("1/h, 35 % bad, 2 nodes", 10 * DAY, 2, PLAIN, HOUR, badInput(0.35), 0),
                new Load("1/h, 20 % poison that retries for days", 4 * DAY, 3, STORED_FOR_DAYS, HOUR, badInput(0.2), 0),
                new Load("1/min, 20 % bad, 5 nodes", 3 * DAY, 5, PLAIN, MINUTE, badInput(0.2), 0),
                new Load("1/min, 35 % bad, 1 node", 4 * DAY, 1, RETRIED, MINUTE, badInput(0.35), 0),
                new Load("1/min, 35 % bad, MASTER task", 2 * DAY, 2, MASTER, MINUTE, badInput(0.35), 0),
                new Load("1/min, ten bad calls in a row hourly", 3 * DAY, 3, PLAIN, MINUTE, badInput(0.05), 10),
                new Load("0.3/s, 35 % bad", DAY, 3, PLAIN, 3 * SECOND, badInput(0.35), 0),
                new Load("0.3/s, no failure", 5 * HOUR, 3, PLAIN, 3 * SECOND, badInput(0), 0),
                new Load("20/s, 35 % bad", HOUR, 3, PLAIN, 50 * MILLI, badInput(0.35), 0),
                new Load("log-normal, one slot", DAY, 3, ONE_SLOT, 2800 * MILLI, uneven, 0),
                new Load("log-normal, one slot, 1 node", 38 * HOUR, 1, ONE_SLOT, 8400 * MILLI, uneven, 0),
                new Load("log-normal, eight slots", 4 * HOUR, 3, EIGHT_SLOTS, 350 * MILLI, uneven, 0));
    }

    @Proof
    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("healthyLoads")
    void healthyDaysRaiseNoAlarm(Load load) {
        List<String> misses = new ArrayList<>();
        seeds().forEach(seed -> {
            SimulatedCluster cluster = play(load, seed);
            List<String> alarms = cluster.operator.alarms;
            double days = (double) load.duration() / DAY;
            healthyRows.add("%-50s %6.2f %12.1f %8d %12.0f  %s"
                    .formatted(
                            load,
                            days,
                            alarms.size() / days,
                            cluster.operator.messages.size(),
                            cluster.writes / days,
                            String.join(",", alarms.stream().distinct().toList())));
            if (!alarms.isEmpty()) {
                misses.add("%s, seed %d: %s%n%s".formatted(load, seed, alarms, cluster.operator.chat()));
            }
        });
        assertThat(misses).isEmpty();
    }

    /** Plays only the task store, because an average needs many weeks. An alert needs four checks in a row. */
    @Proof
    @ParameterizedTest
    @CsvSource({
        "3, 1.5, 1.5, 12",
        "60, 60, 1, 12",
        "60, 60, 1, 4",
        "60, 120, 1, 12",
        "600, 300, 1, 12",
        "60, 20, 1, 1",
        "40, 20, 1, 1"
    })
    void unevenDurationsOfADurableTaskSendAtMostOneAlertAWeek(int period, double median, double sigma, int slots) {
        int weeks = 20;
        SimulatedClock clock = new SimulatedClock();
        SimulatedTaskStore store =
                new SimulatedTaskStore(new TaskRegistry(List.of(STORED)), () -> Instant.EPOCH.plusNanos(clock.now()));
        Random random = new Random(period);
        Queue<Long> slotsFreeAt = new PriorityQueue<>(Collections.nCopies(slots, 0L));
        clock.every(period * SECOND, () -> {
            String id = store.submit(STORED);
            long wait = Math.max(0, slotsFreeAt.remove() - clock.now());
            long end = wait + logNormal(random, median, sigma).nanos();
            slotsFreeAt.add(clock.now() + end);
            clock.after(wait, () -> store.start(id, "n1"));
            clock.after(end, () -> store.succeed(id));
        });

        int alerts = 0;
        int checksInARow = 0;
        while (clock.now() < weeks * 7 * DAY) {
            clock.runFor(10 * SECOND);
            store.checkLongRuns();
            checksInARow = store.longRuns().isEmpty() ? 0 : checksInARow + 1;
            alerts += checksInARow == 4 ? 1 : 0;
        }

        System.out.printf(
                "every %d s, median %.1f s, sigma %.1f, %d slots: %.2f alerts a week%n",
                period, median, sigma, slots, (double) alerts / weeks);
        assertThat(alerts).isLessThanOrEqualTo(weeks);
    }

    private static SimulatedCluster play(Load load, long seed) {
        SimulatedCluster cluster = new SimulatedCluster(List.of(load.task()), false, seed);
        for (int i = 0; i < load.nodes(); i++) {
            cluster.start(Duration.ZERO);
            cluster.runFor(3 * SECOND);
        }
        keepCalling(cluster, load);
        cluster.every(HOUR, () -> callInARow(cluster, load.task(), load.badCallsInARow()));
        Runnable deploy = () -> cluster.deploy(cluster.random.nextBoolean(), cluster.random.nextBoolean());
        cluster.after(30 * MINUTE, () -> {
            deploy.run();
            cluster.every(DAY, deploy);
        });
        cluster.runFor(load.duration());
        return cluster;
    }

    private static void keepCalling(SimulatedCluster cluster, Load load) {
        cluster.after((long) (load.pause() * cluster.random.nextExponential()), () -> {
            cluster.call(load.task(), load.calls().apply(cluster.random));
            keepCalling(cluster, load);
        });
    }

    /** Makes calls with bad input, three seconds apart. */
    private static void callInARow(SimulatedCluster cluster, TaskDefinition task, int count) {
        for (int i = 0; i < count; i++) {
            cluster.after(i * 3 * SECOND, () -> cluster.call(task, THROWS));
        }
    }

    private static LongStream seeds() {
        return LongStream.range(0, Long.getLong("incidents.seeds", 1));
    }

    @SafeVarargs
    @SuppressWarnings("varargs") // The array is only read.
    private static <T> Stream<T> selected(T... rows) {
        return Stream.of(rows).filter(row -> row.toString().contains(System.getProperty("incidents.only", "")));
    }

    @AfterAll
    static void printTable() {
        System.out.println(Incident.HEADER);
        incidentRows.forEach(System.out::println);
        if (!healthyRows.isEmpty()) {
            System.out.printf(
                    "%n%-50s %6s %12s %8s %12s  %s%n",
                    "healthy load", "days", "alarms a day", "messages", "writes a day", "about");
            healthyRows.forEach(System.out::println);
        }
    }
}

package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.proof.ProofNode;
import org.hatask.proof.ProofTasks;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.sample.cluster.ProofClient.RefusedException;
import org.hatask.sample.cluster.ProofClient.Task;
import org.hatask.sample.cluster.ProofRuns.ScheduledRun;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.util.StringUtils;

/**
 * Runs thousands of durable tasks on three nodes that are killed at random, including the master and the submitting node. Every
 * acknowledged task finishes, tasks with {@code retry} succeed, and tasks with {@code onNodeLoss = FAIL} never run twice. The
 * tasks record their runs in files.
 *
 * <p>{@code -Ddurable.jdbc.tasks} and {@code -Ddurable.kills} enlarge the test. {@code
 * -Ddurable.seed} repeats the choice of victims, but not the timing.
 */
@Timeout(420)
@Proof
class DurableTasksIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(3);
    private static final Duration TASKS_END = Duration.ofSeconds(120);
    private static final int SUBMITTERS = 8;
    private static final int FIND_AT_ONCE = 500;
    private static final int CONCURRENCY = 16;

    /** The average number of running tasks in the cluster: enough that every kill interrupts some. */
    private static final int TASKS_AT_ONCE = 20;

    private enum Victim {
        MASTER,
        SUBMITTER,
        ANY
    }

    private final ProofClient client = new ProofClient();
    private final long seed = Long.getLong("durable.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private final Map<Integer, String> acknowledged = new ConcurrentHashMap<>();
    private final Map<String, Integer> refusals = new ConcurrentHashMap<>();
    private final AtomicInteger sentAgain = new AtomicInteger();
    private final AtomicInteger nextNumber = new AtomicInteger();
    private Path runs;
    private int longestMillis;
    private volatile NodeProcess submitter;
    private volatile boolean givenUp;

    @Test
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    void inADatabaseNoTaskIsLostAndNoneRunsTwiceThatMustNot() throws Exception {
        DatabaseServer server = open(DatabaseServer.postgreSql());
        startNodes(
                new Database(server.url(), server.user(), ""),
                "--ha.task-store.type=jdbc",
                "--spring.sql.init.schema-locations=classpath:schema.sql,"
                        + "classpath:org/hatask/jdbc/postgresql/V1__ha_task.sql");

        prove(Integer.getInteger("durable.jdbc.tasks", 10_000), 300, Integer.getInteger("durable.kills", 6));
    }

    /** The node is paused until the next run has started on another node. */
    @Test
    void aRunOfAScheduleThatWasFrozenEndsWhenItWakesAndTheNextOneGoesOn() throws Exception {
        startNodes(null);
        awaitAgreement();
        client.schedule(cluster.nodes().get(0), "endless");
        NodeProcess frozen = awaitNote("begin endless", node -> true);
        frozen.pause();
        NodeProcess next = awaitNote("begin endless", node -> node != frozen);

        Instant woken = Instant.now();
        frozen.resume();
        awaitNote("end endless", node -> node == frozen);

        report("FIGURE a run that was frozen went on for %s beside the next one", millis(woken, Instant.now()));
        assertThat(Duration.between(woken, Instant.now())).isLessThan(Duration.ofSeconds(5));
        assertThat(notes(next)).doesNotContain("end endless");
    }

    private NodeProcess awaitNote(String note, Predicate<NodeProcess> where) {
        Supplier<Optional<NodeProcess>> found = () -> cluster.nodes().stream()
                .filter(where)
                .filter(node -> notes(node).contains(note))
                .findFirst();
        assertThat(Polling.until(TIMEOUT, () -> found.get().isPresent()))
                .as("'%s' in a file", note)
                .isTrue();
        return found.get().orElseThrow();
    }

    private String notes(NodeProcess node) {
        try {
            return Files.readString(runs.resolve(node.id() + ".runs"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void startNodes(Database database, String... properties) throws Exception {
        report("seed %d", seed);
        Path runs = Files.createTempDirectory("ha-runs-");
        open(() -> DeskCluster.delete(runs));
        this.runs = runs;
        List<String> all = new ArrayList<>(List.of(properties));
        all.add("--proof.directory=" + runs);
        all.add("--ha.durable.lease=5s");
        all.add("--ha.durable.concurrency=" + CONCURRENCY);

        startCluster(SESSION, Duration.ofSeconds(20), program(ProofNode.class), database, all.toArray(String[]::new));
    }

    private void prove(int tasks, int perSecond, int kills) throws Exception {
        awaitAgreement();
        submitter = cluster.nodes().get(0);
        Instant start = Instant.now();
        longestMillis = 2 * 1000 * TASKS_AT_ONCE / perSecond;
        List<Thread> submitters = submit(tasks, perSecond);
        killSome(kills, submitters);
        for (Thread thread : submitters) {
            thread.join(TIMEOUT.toMillis());
        }
        givenUp = true;
        Instant submitted = Instant.now();
        for (NodeProcess node : cluster.nodes()) {
            node.awaitReady(TIMEOUT);
        }
        assertThat(acknowledged)
                .as("every submission is acknowledged in the end")
                .hasSizeGreaterThanOrEqualTo(tasks);
        Map<String, Task> found = awaitEnds();
        Instant ended = Instant.now();

        Map<String, Long> byState = found.values().stream()
                .collect(Collectors.groupingBy(Task::state, TreeMap::new, Collectors.counting()));
        long attempts = found.values().stream().mapToLong(Task::attempts).sum();
        report(
                "FIGURE durable tasks: %d submitted in %s, all over %s later: %s in %d attempts; %d kills, %d submissions sent"
                        + " again, refused: %s",
                acknowledged.size(),
                millis(start, submitted),
                millis(submitted, ended),
                byState,
                attempts,
                kills,
                sentAgain.get(),
                refusals);
        verify(acknowledged.size(), kills, found);
        verifySchedules();
    }

    /** Checks that each planned time had one run, or had passed when a catch-up run started. */
    private void verifySchedules() {
        // The slowest schedule may not have been due yet. A run that starts while the files are read would look like a
        // gap.
        Polling.until(TIMEOUT, () -> ProofRuns.in(runs).schedules().size() == 30);
        cluster.nodes().forEach(NodeProcess::kill);
        Map<String, TreeMap<Instant, ScheduledRun>> schedules =
                ProofRuns.in(runs).schedules();
        int planned = 0;
        int made = 0;
        for (Map.Entry<String, TreeMap<Instant, ScheduledRun>> schedule : schedules.entrySet()) {
            Instant next = schedule.getValue().firstKey();
            int period = schedule.getValue().get(next).period();
            planned +=
                    (int) Duration.between(next, schedule.getValue().lastKey()).toSeconds() / period + 1;
            made += schedule.getValue().size();
            for (Map.Entry<Instant, ScheduledRun> run : schedule.getValue().entrySet()) {
                assertThat(run.getKey())
                        .as("planned time of schedule %s, every %d s", schedule.getKey(), period)
                        .isBeforeOrEqualTo(next);
                assertThat(run.getValue().attempts())
                        .as("attempts of %s for %s", schedule.getKey(), run.getKey())
                        .doesNotHaveDuplicates();
                long seenTo = Math.max(run.getValue().began(), run.getKey().getEpochSecond());
                next = Instant.ofEpochSecond((seenTo / period + 1) * period);
            }
        }
        report("FIGURE %d schedules under kills: %d runs for %d planned times", schedules.size(), made, planned);
        assertThat(schedules).hasSize(30);
        assertThat(made).isGreaterThan(planned / 3);
    }

    /** Tasks with an even number can be retried. */
    private static String task(int number) {
        return number % 2 == 0 ? "repeatable" : "once";
    }

    private List<Thread> submit(int tasks, int perSecond) {
        long start = System.nanoTime();
        long interval = Duration.ofSeconds(1).toNanos() / perSecond;
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < SUBMITTERS; i++) {
            Thread thread = new Thread(
                    () -> {
                        for (int number = nextNumber.getAndIncrement();
                                number < tasks && !givenUp;
                                number = nextNumber.getAndIncrement()) {
                            Polling.pause(Duration.ofNanos(start + number * interval - System.nanoTime()));
                            submitUntilAcknowledged(number);
                        }
                    },
                    "submit-" + i);
            thread.setDaemon(true);
            thread.start();
            threads.add(thread);
        }
        return threads;
    }

    /** Submits to the same node while it responds, and then to another node. */
    private void submitUntilAcknowledged(int number) {
        while (!givenUp && !Thread.currentThread().isInterrupted()) {
            NodeProcess node = submitter;
            try {
                Task task = client.submit(node, task(number), number, number * 31 % longestMillis);
                acknowledged.put(number, task.id());
                return;
            } catch (RefusedException e) {
                refusals.merge(e.getMessage().replaceAll("\\d+|[0-9a-f]{8,}\\S*", "…"), 1, Integer::sum);
                Polling.pause(Duration.ofMillis(100));
            } catch (IOException e) {
                sentAgain.incrementAndGet();
                leave(node);
            }
        }
    }

    private synchronized void leave(NodeProcess node) {
        if (submitter == node) {
            Polling.until(TIMEOUT, () -> {
                NodeProcess next = cluster.nodes()
                        .get((cluster.nodes().indexOf(submitter) + 1)
                                % cluster.nodes().size());
                submitter = next;
                return next.isReady();
            });
        }
    }

    /** Kills nodes while tasks are submitted, and continues while the backlog is executed. */
    private void killSome(int kills, List<Thread> submitters) {
        List<Victim> victims = new ArrayList<>();
        for (int i = 0; i < kills; i++) {
            victims.add(Victim.values()[i % Victim.values().length]);
        }
        Collections.shuffle(victims, random);
        Polling.until(TIMEOUT, () -> acknowledged.size() > 50);
        for (int i = 0; i < kills; i++) {
            Victim victim = victims.get(i);
            NodeProcess node = node(victim);
            // Another node has to be ready, and the previous victim may still be starting.
            assertThat(Polling.until(TIMEOUT, () -> cluster.nodes().stream()
                            .anyMatch(other -> other != node && other.isReady())))
                    .as("another node than " + node.id() + " is ready")
                    .isTrue();
            if (i == 0) { // On a slow machine, later kills may hit only starting or idle nodes.
                freezeInATask(node, submitters);
            }
            report(
                    "kill -9 of %s (%s) after %d acknowledged, %s",
                    node.id(),
                    victim,
                    acknowledged.size(),
                    submitters.stream().anyMatch(Thread::isAlive) ? "while more are submitted" : "after the last");
            node.kill();
            Polling.pause(Duration.ofMillis(200 + random.nextInt(1500)));
            node.start();
            Polling.pause(Duration.ofMillis(1500 + random.nextInt(3000)));
        }
    }

    /** Pauses the node during a task. Faster nodes may claim a whole backlog, so more tasks are then submitted one by one. */
    private void freezeInATask(NodeProcess node, List<Thread> submitters) {
        boolean frozen = Polling.until(TIMEOUT, () -> {
            if (submitters.stream().noneMatch(Thread::isAlive)) {
                submitUntilAcknowledged(acknowledged.size());
            }
            return freezesInATask(node);
        });
        assertThat(frozen)
                .as("%s executes one of %d tasks; refused: %s", node.id(), acknowledged.size(), refusals)
                .isTrue();
    }

    /** Returns whether the node is now paused during a task. Otherwise leaves the node running. */
    private boolean freezesInATask(NodeProcess node) {
        if (isInATask(node)) {
            node.pause();
            if (isInATask(node)) {
                return true;
            }
            node.resume();
        }
        return false;
    }

    private boolean isInATask(NodeProcess node) {
        String notes = notes(node);
        return StringUtils.countOccurrencesOf(notes, "begin once") > StringUtils.countOccurrencesOf(notes, "end once");
    }

    private NodeProcess node(Victim victim) {
        return switch (victim) {
            case MASTER -> cluster.node(lastMaster().master());
            case SUBMITTER -> submitter;
            case ANY -> cluster.nodes().get(random.nextInt(cluster.nodes().size()));
        };
    }

    private Observation lastMaster() {
        return watch.first().get(watch.first().lastKey());
    }

    /** Waits until all tasks have finished. Like an operator, retries the tasks that were parked after three node losses. */
    private Map<String, Task> awaitEnds() {
        Map<String, Task> over = new HashMap<>();
        List<String> parked = new ArrayList<>();
        Polling.until(TASKS_END, () -> {
            List<String> open = acknowledged.values().stream()
                    .filter(id -> !over.containsKey(id))
                    .toList();
            for (int from = 0; from < open.size(); from += FIND_AT_ONCE) {
                collectFinished(open.subList(from, Math.min(open.size(), from + FIND_AT_ONCE)), over, parked);
            }
            if (over.size() < acknowledged.size()) {
                Polling.pause(Duration.ofMillis(500));
            }
            return over.size() == acknowledged.size();
        });
        if (!parked.isEmpty()) {
            report("parked after three node losses, and retried: %s", parked);
        }
        assertThat(acknowledged.values().stream().filter(id -> !over.containsKey(id)))
                .as("tasks that are not over " + TASKS_END + " later")
                .isEmpty();
        return over;
    }

    private void collectFinished(List<String> ids, Map<String, Task> over, List<String> parked) {
        NodeProcess node = cluster.nodes().get(0);
        try {
            for (Task task : client.find(node, ids).values()) {
                if (task.isOver()) {
                    over.put(task.id(), task);
                } else if (task.state().equals("PARKED") && task.attempts() >= 3) {
                    parked.add(task.toString());
                    client.retry(node, task.id());
                }
            }
        } catch (IOException | RefusedException e) {
            report("%s cannot return the state of the tasks: %s", node.id(), e);
        }
    }

    /** Returns whether the task failed because its node was lost, the only failure allowed here for {@code onNodeLoss = FAIL}. */
    private static boolean isLostWithItsNode(Task task) {
        return task.state().equals("FAILED") && String.valueOf(task.error()).contains("died or was disconnected");
    }

    private void verify(int tasks, int kills, Map<String, Task> found) {
        ProofRuns all = ProofRuns.in(runs);
        List<String> wrong = new ArrayList<>();
        int interrupted = 0;
        int unwritten = 0;
        int repeated = 0;
        for (int number = 0; number < tasks; number++) {
            String name = task(number);
            Task task = found.get(acknowledged.get(number));
            int begun = all.begun(name, number);
            int ended = all.ended(name, number);
            boolean succeeded = task.state().equals("SUCCEEDED");
            boolean once = name.equals("once");
            boolean right =
                    once ? begun <= 1 && (succeeded ? ended == 1 : isLostWithItsNode(task)) : succeeded && ended >= 1;
            if (!right) {
                wrong.add(name + " " + number + " began " + begun + " times, ended " + ended + " times: " + task);
            }
            interrupted += once && !succeeded && ended == 0 ? 1 : 0;
            unwritten += once && !succeeded && ended == 1 ? 1 : 0;
            repeated += !once && task.attempts() > ProofTasks.attemptsOf(number) ? 1 : 0;
        }
        report(
                "%d tasks were lost in the middle with their nodes and %d after their end, %d were restarted",
                interrupted, unwritten, repeated);
        assertThat(wrong).isEmpty();
        assertThat(interrupted)
                .as("at-most-once tasks that began and did not end: no more than ran on those who died")
                .isLessThanOrEqualTo(kills * CONCURRENCY);
        assertThat(unwritten)
                .as("those that had ended, and whose end was just being written")
                .isLessThanOrEqualTo(kills * CONCURRENCY);
        assertThat(interrupted + unwritten + repeated)
                .as("tasks in the middle of which a node died; without any, this run shows nothing")
                .isPositive();
    }
}

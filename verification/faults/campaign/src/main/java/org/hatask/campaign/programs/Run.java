package org.hatask.campaign.programs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.hatask.campaign.programs.check.Checker;
import org.hatask.campaign.programs.check.Situations;
import org.hatask.campaign.programs.history.BulkRun;
import org.hatask.campaign.programs.history.Claims;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Heartbeat;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Journal;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.AimedRound;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Fault;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Planned;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.campaign.programs.scenario.Situation;
import org.hatask.campaign.rig.ProgramCluster;
import org.hatask.support.Polling;
import org.hatask.support.jdbc.DatabaseKind;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Runs one scenario on a new cluster, and records its history. */
final class Run {

    /**
     * How many samples without progress end the quiet period. A task may wait a minute after its second crash, and then 45 s for another
     * node. Most concerns last a minute.
     */
    private static final int PATIENCE = 160;

    /** One quiet sample is not enough, because a batch can be between its last child and its then task. */
    private static final int QUIET_SAMPLES = 5;

    /** The clients catch up with a shorter delay. */
    private static final Duration LONGEST_LAG = Duration.ofMillis(500);

    private static final int LARGEST_BACKLOG = 100;
    private static final Duration RECENT = Duration.ofSeconds(5);
    private static final Duration LISTING_TIMEOUT = Duration.ofMinutes(2);

    private final Scenario scenario;
    private final Path directory;
    private final ProgramCluster cluster;
    private final ExecutorService threads;
    private final NodeApi api;
    private final Operator operator;
    private final Clients clients;
    private final Faults faults;
    private final JdbcTemplate jdbc;
    private final Journal<Event> events;
    private final Journal<BulkRun> bulkRuns;
    private final Journal<Heartbeat> heartbeats;

    private Run(Scenario scenario, Path directory, ProgramCluster cluster, ExecutorService threads) throws IOException {
        this.scenario = scenario;
        this.directory = directory;
        this.cluster = cluster;
        this.threads = threads;
        this.api = new NodeApi(cluster, scenario.nodes());
        this.operator = new Operator(api, directory);
        this.clients = new Clients(api, operator, scenario, threads);
        this.faults = new Faults(scenario, cluster, operator, threads);
        this.jdbc = new JdbcTemplate(new DriverManagerDataSource(cluster.databaseUrl()));
        this.events = new Journal<>(directory, Event.class);
        this.bulkRuns = new Journal<>(directory, BulkRun.class);
        this.heartbeats = new Journal<>(directory, Heartbeat.class);
    }

    /**
     * @param aims the situations whose aimed rounds come before the random rounds
     * @param directory gets the logs and the records
     */
    static Recording record(Scenario scenario, Set<Situation> aims, DatabaseKind database, Path directory)
            throws IOException {
        return record(scenario, database, directory, (run, start) -> run.play(aims, start));
    }

    /** Plays the operations of the random rounds during a {@link RollingUpgrade}, which takes the place of their faults. */
    static Recording recordUpgrade(Scenario scenario, String newClassPath, DatabaseKind database, Path directory)
            throws IOException {
        return record(scenario, database, directory, (run, start) -> run.playUpgrade(newClassPath));
    }

    private static Recording record(Scenario scenario, DatabaseKind database, Path directory, ObjLongConsumer<Run> play)
            throws IOException {
        Files.createDirectories(directory);
        ExecutorService threads = Executors.newCachedThreadPool();
        try (ProgramCluster cluster = new ProgramCluster(scenario, database, directory)) {
            return new Run(scenario, directory, cluster, threads).record(play);
        } finally {
            threads.shutdownNow();
        }
    }

    private Recording record(ObjLongConsumer<Run> play) {
        Rows.createTables(jdbc);
        cluster.start();

        long start = System.nanoTime();
        CompletableFuture<Void> rounds = CompletableFuture.runAsync(() -> play.accept(this, start), threads);
        while (!rounds.isDone()) {
            operator.watch();
        }
        rounds.join();

        List<StoredTask> tasks = allTasks();
        scenario.nodes().forEach(node -> cluster.process(node).kill());
        return recording(start, tasks);
    }

    /** Ends early if an aimed round has broken a promise. Work that is still open may only seem to break one. */
    private void play(Set<Situation> aims, long start) {
        History history = historySoFar(start);
        for (Situation situation : aims.stream().sorted().toList()) {
            history = aimAt(situation, history, start);
            if (!Checker.checkSafety(history).isEmpty()) {
                awaitQuiet();
                if (!Checker.checkSafety(historySoFar(start)).isEmpty()) {
                    return;
                }
            }
        }
        begin(scenario.plan(), () -> false).forEach(CompletableFuture::join);
        awaitQuiet();
    }

    private void playUpgrade(String newClassPath) {
        RollingUpgrade upgrade = new RollingUpgrade(cluster, scenario.nodes(), api, operator, clients, faults, events);
        CompletableFuture<Void> rolling = CompletableFuture.runAsync(() -> upgrade.play(newClassPath), threads);
        List<CompletableFuture<?>> open = begin(scenario.operations(), () -> {
            Polling.until(LISTING_TIMEOUT, () -> rolling.isDone() || keepsUp());
            return rolling.isDone();
        });
        rolling.join();
        open.forEach(CompletableFuture::join);
        awaitQuiet();
        upgrade.requireReadableData();
    }

    /** The clients of an upgrade work until its end, so a backlog on a slow machine would delay that end and keep growing. */
    private boolean keepsUp() {
        return operator.sampleAfter(System.nanoTime() - RECENT.toNanos())
                .filter(sample -> sample.unfinished().size() < LARGEST_BACKLOG)
                .isPresent();
    }

    /** Plays the rounds of a situation until the run has met that situation. */
    private History aimAt(Situation situation, History before, long start) {
        Iterator<AimedRound> rounds = scenario.aimedRounds().stream()
                .filter(round -> round.situation() == situation)
                .iterator();
        History history = before;
        while (rounds.hasNext() && new Situations(history).count(situation) == 0) {
            new Director(rounds.next(), clients, faults, operator, events, directory).play();
            history = historySoFar(start);
        }
        return history;
    }

    /** While an operation or a fault waits for the cluster, the rest of the plan waits too. Returns the ends of all that has begun. */
    private List<CompletableFuture<?>> begin(List<? extends Planned> plan, BooleanSupplier endsEarly) {
        List<CompletableFuture<?>> open = new ArrayList<>();
        long zero = System.nanoTime();
        for (Planned next : plan) {
            if (endsEarly.getAsBoolean()) {
                break;
            }
            Polling.pause(next.at().minusNanos(System.nanoTime() - zero));
            open.add(next instanceof Fault fault ? faults.begin(fault) : clients.send((Operation) next));
            zero = Math.max(
                    zero, System.nanoTime() - next.at().plus(LONGEST_LAG).toNanos());
        }
        return open;
    }

    private History historySoFar(long start) {
        return new History(scenario, recording(start, allTasks()));
    }

    private Recording recording(long start, List<StoredTask> tasks) {
        return new Recording(
                start,
                events.read(),
                bulkRuns.read(),
                heartbeats.read(),
                clients.answers(),
                clients.pauses(),
                operator.retries(),
                operator.samples(),
                faults.injected(),
                Rows.read(jdbc),
                Claims.read(jdbc),
                tasks);
    }

    /** Waits until all work has ended and the status is OK, or until no task ends any more. The checker judges the outcome. */
    private void awaitQuiet() {
        Set<String> open = Set.of();
        int withoutProgress = 0;
        int quiet = 0;
        while (withoutProgress++ < PATIENCE && quiet < QUIET_SAMPLES) {
            Optional<Sample> sample = operator.nextSample();
            if (sample.isPresent()) {
                Set<String> stillOpen = sample.get().unfinished().stream()
                        // A task that keeps failing would otherwise make progress with its handlers.
                        .filter(task -> !task.task().equals(Declaration.FAILURE_HANDLER))
                        .map(StoredTask::id)
                        .collect(Collectors.toSet());
                withoutProgress = stillOpen.containsAll(open) ? withoutProgress : 0;
                quiet = sample.get().isQuiet(scenario.nodes()) ? quiet + 1 : 0;
                open = stillOpen;
            }
        }
    }

    private List<StoredTask> allTasks() {
        return Polling.untilPresent(
                        LISTING_TIMEOUT,
                        () -> api.nextNode()
                                .flatMap(node -> api.tasks(node, EnumSet.allOf(TaskState.class), LISTING_TIMEOUT)))
                .orElseThrow(
                        () -> new IllegalStateException("No node lists the tasks. See the logs in " + directory + "."));
    }
}

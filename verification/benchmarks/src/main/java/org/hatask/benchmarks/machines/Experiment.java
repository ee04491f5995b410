package org.hatask.benchmarks.machines;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.hatask.benchmarks.HttpLoad;
import org.hatask.benchmarks.HttpLoad.Response;
import org.hatask.benchmarks.machines.MachineNode.Page;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.support.Polling;
import org.hatask.support.net.NetworkNamespace;
import org.hatask.support.process.JavaProcess;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.ObjectMapper;

/**
 * Plays faults on one cluster, one after the other, while two machines get requests. Runs in a process of its own, because only a
 * process in the router's namespace reaches the machines. Prints each observation as a line of JSON.
 */
public final class Experiment {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int REQUESTS_PER_SECOND = 15;

    /** How long the requests continue after a recovery, in which a lease can still expire. */
    private static final Duration AFTERMATH = Duration.ofSeconds(4);

    private final Executor threads = Executors.newCachedThreadPool(EngineThreads.numbered("load-"));
    private final MachineCluster cluster;
    private final @Nullable ReceiptDatabase database;

    /**
     * @param warmUpSeconds how long the requests have their full rate before each fault
     * @param properties further properties of the nodes
     */
    record Plan(Setup setup, List<Fault> faults, int warmUpSeconds, List<String> properties) {}

    private Experiment(MachineCluster cluster, @Nullable ReceiptDatabase database) {
        this.cluster = cluster;
        this.database = database;
    }

    /** Runs the process until it has played all faults. The directory takes the logs and the data of the machines. */
    static void run(Plan plan, Path directory, Consumer<Observation> observer) throws IOException {
        try (JavaProcess process = JavaProcess.mainClass(Experiment.class.getName())
                        .lightweight()
                        .launcher(NetworkNamespace.LAUNCHER)
                        .arguments(JSON.writeValueAsString(plan), directory.toString())
                        .inheritErrors()
                        .start();
                BufferedReader lines = process.process().inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                observer.accept(JSON.readValue(line, Observation.class));
            }
            if (process.awaitExit(Duration.ofMinutes(1)) != 0) {
                throw new IllegalStateException("The experiment has failed. Its error is printed above");
            }
        }
    }

    public static void main(String[] args) throws Exception {
        PrintStream observations = System.out;
        System.setOut(System.err);
        Plan plan = JSON.readValue(args[0], Plan.class);
        Path directory = Files.createDirectories(Path.of(args[1]));
        try (NetworkNamespace router = NetworkNamespace.ofThisProcess(directory);
                ReceiptDatabase database = plan.setup().hasZooKeeper() ? null : new ReceiptDatabase()) {
            List<String> properties = new ArrayList<>(plan.properties());
            if (database != null) {
                properties.add("DB_URL=" + database.urlForMachines());
            }
            Experiment experiment =
                    new Experiment(new MachineCluster(plan.setup(), properties, router, directory), database);
            for (Fault fault : plan.faults()) {
                observations.println(
                        JSON.writeValueAsString(experiment.play(fault, Duration.ofSeconds(plan.warmUpSeconds()))));
            }
        }
    }

    private Observation play(Fault fault, Duration warmUp) throws IOException, InterruptedException {
        TestMachine victim = cluster.arrange(fault.victim);
        CompletableFuture<Void> end = new CompletableFuture<>();
        Map<Page, CompletableFuture<List<Response>>> loads = startRequests(cluster.except(victim), end);
        // The random part moves the fault between the heartbeats and the ticks.
        Polling.pause(warmUp.plusMillis(ThreadLocalRandom.current().nextInt(1000)));
        cluster.awaitAgreement();
        Journal journal = cluster.journal();
        long stopsBefore = journal.count(Journal.Event.BEAN_STOPPED);
        long epochBefore = cluster.epoch();
        long sessionsBefore = cluster.lostSessions();

        long start = System.nanoTime();
        fault.strike(victim);
        cluster.awaitAgreement();
        Polling.pause(AFTERMATH);
        end.complete(null);

        List<String> otherFailures = loads.keySet().stream()
                .filter(page -> page != Page.ANY)
                .flatMap(page -> failures(loads.get(page).join()).stream())
                .toList();
        cluster.awaitAgreement();
        List<String> violations = journal.violations();
        double durableTaskSeconds = 0;
        if (database != null) {
            violations.addAll(
                    database.awaitReceipts(loads.get(Page.DURABLE).join().size()));
            durableTaskSeconds = database.longestSeconds();
            database.deleteReceipts();
        }
        return new Observation(
                fault,
                failures(loads.get(Page.ANY).join()).size(),
                otherFailures,
                longestSeconds(loads.get(Page.MASTER_WITH_RETRY).join(), start),
                longestSeconds(loads.get(Page.WITHOUT_TASK).join(), start),
                durableTaskSeconds,
                journal.count(Journal.Event.BEAN_STOPPED) - stopsBefore,
                cluster.epoch() - epochBefore,
                cluster.lostSessions() - sessionsBefore,
                violations);
    }

    /** Returns when each page gets its full rate. */
    private Map<Page, CompletableFuture<List<Response>>> startRequests(
            List<TestMachine> targets, CompletableFuture<?> end) throws InterruptedException {
        List<InetSocketAddress> addresses =
                targets.stream().map(TestMachine::webAddress).toList();
        Map<Page, CompletableFuture<List<Response>>> loads = new EnumMap<>(Page.class);
        List<Page> pages = Stream.of(Page.values())
                .filter(page -> page != Page.DURABLE || database != null)
                .toList();
        CountDownLatch fullRate = new CountDownLatch(pages.size());
        for (Page page : pages) {
            HttpLoad load = new HttpLoad(threads, addresses, "/" + page);
            loads.put(page, CompletableFuture.supplyAsync(() -> sendUntil(end, load, fullRate), threads));
        }
        fullRate.await();
        return loads;
    }

    private static List<Response> sendUntil(CompletableFuture<?> end, HttpLoad load, CountDownLatch fullRate) {
        // New JVMs that share two cores could not take the full rate at once.
        for (int rate = 1; rate < REQUESTS_PER_SECOND; rate *= 2) {
            load.send(rate, 1).awaitResponses();
        }
        fullRate.countDown();
        while (!end.isDone()) {
            load.send(REQUESTS_PER_SECOND, 1);
        }
        return load.awaitResponses();
    }

    private static List<String> failures(List<Response> responses) {
        return responses.stream().filter(Response::failed).map(Response::body).toList();
    }

    /** Leaves out the warm-up, which has the first requests of a new JVM. */
    private static double longestSeconds(List<Response> responses, long faultNanos) {
        return responses.stream()
                .filter(response -> response.endNanos() - faultNanos > 0)
                .mapToDouble(Response::seconds)
                .max()
                .orElseThrow();
    }
}

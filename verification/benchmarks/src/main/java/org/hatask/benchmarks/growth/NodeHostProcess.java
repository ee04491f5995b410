package org.hatask.benchmarks.growth;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.logging.LogManager;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.benchmarks.calls.ChildProcess;
import org.hatask.benchmarks.calls.ContenderProcess;
import org.hatask.benchmarks.calls.WebApplication;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.node.Engine;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** A child process that hosts nodes. Each node is a complete application with a web server. */
public final class NodeHostProcess implements AutoCloseable {

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final ChildProcess child;

    private NodeHostProcess(ChildProcess child) {
        this.child = child;
    }

    static NodeHostProcess start(int zooKeeperPort, String maxHeap) throws IOException {
        // Applications that start concurrently would each reconfigure the shared logging system.
        List<String> javaOptions =
                List.of("-Xmx" + maxHeap, "-Xss512k", "-Dorg.springframework.boot.logging.LoggingSystem=none");
        NodeHostProcess nodes = new NodeHostProcess(ChildProcess.start(javaOptions, "nodes", "" + zooKeeperPort));
        nodes.child.awaitReady();
        return nodes;
    }

    /** Starts nodes concurrently and waits until each node sees itself as a member. */
    void add(Collection<String> ids) throws IOException {
        child.request("add " + String.join(" ", ids));
    }

    /** Starts a graceful stop of a node and returns immediately. */
    void stop(String id) throws IOException {
        child.request("stop " + id);
    }

    void kill() {
        child.kill();
    }

    /** Waits until all nodes of this process see a master and the given number of members. */
    void awaitMembers(int number) throws IOException {
        child.request("members " + number);
    }

    /** Returns the id and epoch of the master. */
    String[] master() throws IOException {
        return child.request("master").split(" ");
    }

    /** Starts waiting until all nodes of this process see an active master of a later epoch. {@link #awaitAgreementNanos()} returns the result. */
    void startAwaitingMaster(String epoch) {
        child.send("agree " + epoch);
    }

    /** Waits for the result of {@link #startAwaitingMaster}, and returns the monotonic time at which the nodes agreed. */
    long awaitAgreementNanos() throws IOException {
        return Long.parseLong(child.readResponse());
    }

    /** Makes each node call every member, by making two round-robin calls per member. */
    void callAllMembers() throws IOException {
        child.request("call");
    }

    ProcessUsage usage() throws IOException {
        return ProcessUsage.parse(child.request("size"));
    }

    long cpuMillis() {
        return child.cpu().toMillis();
    }

    @Override
    public void close() throws Exception {
        child.close();
    }

    /**
     * The resource usage of the process.
     *
     * @param heap bytes in use after a garbage collection
     * @param threads the number of threads in the process
     * @param links the number of links that nodes of this process have opened
     */
    record ProcessUsage(long heap, long threads, long links) {

        @Override
        public String toString() {
            return LongStream.of(heap, threads, links).mapToObj(String::valueOf).collect(Collectors.joining(" "));
        }

        static ProcessUsage parse(String text) {
            long[] all =
                    Arrays.stream(text.split(" ")).mapToLong(Long::parseLong).toArray();
            return new ProcessUsage(all[0], all[1], all[2]);
        }
    }

    /** Runs the main loop of the child process. */
    public static void serve(int zooKeeperPort) throws Exception {
        // Silence Tomcat's logging. Spring Boot's logging system is disabled here and does not redirect the output.
        LogManager.getLogManager().reset();
        try (Host host = new Host(zooKeeperPort)) {
            ContenderProcess.respond("ready");
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                List<String> words = List.of(line.split(" "));
                ContenderProcess.respond(host.execute(words.get(0), words.subList(1, words.size())));
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(WorkService.class)
    static class Application {}

    @Component("service")
    static class WorkService {

        @HaTask
        public String work(String text) {
            return text;
        }
    }

    private static final class Host implements AutoCloseable {

        private final int zooKeeperPort;
        private final Map<String, ConfigurableApplicationContext> contexts = new ConcurrentHashMap<>();
        private final ExecutorService starters =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());

        Host(int zooKeeperPort) {
            this.zooKeeperPort = zooKeeperPort;
        }

        String execute(String command, List<String> arguments) throws Exception {
            switch (command) {
                case "add" -> add(arguments);
                case "stop" -> starters.execute(contexts.remove(arguments.get(0))::close);
                case "members" -> await(hasMembers(Integer.parseInt(arguments.get(0))));
                case "agree" -> {
                    await(hasMasterAfter(Long.parseLong(arguments.get(0))));
                    return "" + System.nanoTime();
                }
                case "call" -> callAllMembers();
                case "master" -> {
                    HaCluster any = clusters().get(0);
                    return any.master().orElseThrow().id() + " " + any.epoch().orElseThrow();
                }
                case "size" -> {
                    return usage().toString();
                }
                default -> throw new IllegalArgumentException("'" + command + "' is not a known command.");
            }
            return "";
        }

        private void add(List<String> ids) throws Exception {
            List<Future<?>> started = ids.stream()
                    .<Future<?>>map(id -> starters.submit(() -> start(id)))
                    .toList();
            for (Future<?> each : started) {
                each.get();
            }
            await(cluster -> cluster.members().stream()
                    .anyMatch(member -> member.id().equals(cluster.self().id())));
        }

        private void start(String id) {
            contexts.put(
                    id,
                    WebApplication.start(
                            Application.class,
                            0,
                            List.of("ha.node.id=" + id, "ha.zookeeper.connect-string=127.0.0.1:" + zooKeeperPort)));
        }

        private List<HaCluster> clusters() {
            return contexts.values().stream()
                    .map(context -> context.getBean(HaCluster.class))
                    .toList();
        }

        private void await(Predicate<HaCluster> condition) throws InterruptedException {
            List<HaCluster> left = new ArrayList<>(clusters());
            long end = System.nanoTime() + TIMEOUT_NANOS;
            for (left.removeIf(condition); !left.isEmpty(); left.removeIf(condition)) {
                if (System.nanoTime() - end > 0) {
                    throw new IllegalStateException("Timed out after 1m waiting for the cluster; members "
                            + left.get(0).members() + ", master " + left.get(0).master());
                }
                Thread.sleep(1);
            }
        }

        private static Predicate<HaCluster> hasMembers(int number) {
            return cluster ->
                    cluster.members().size() == number && cluster.master().isPresent();
        }

        private static Predicate<HaCluster> hasMasterAfter(long epoch) {
            return cluster -> cluster.epoch().orElse(0) > epoch
                    && cluster.master()
                            .filter(master -> !master.id().equals(cluster.self().id()) || cluster.isMaster())
                            .isPresent();
        }

        private void callAllMembers() {
            contexts.values().parallelStream().forEach(context -> {
                WorkService service = context.getBean(WorkService.class);
                int members = context.getBean(HaCluster.class).members().size();
                for (int i = 0; i < 2 * members; i++) {
                    service.work("text");
                }
            });
        }

        private ProcessUsage usage() throws InterruptedException {
            for (int i = 0; i < 3; i++) {
                System.gc();
                Thread.sleep(100);
            }
            long links = contexts.values().stream()
                    .flatMap(context -> context.getBean(Engine.class).transport().links().stream())
                    .filter(LinkInfo::dialled)
                    .count();
            return new ProcessUsage(
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
                    ManagementFactory.getThreadMXBean().getThreadCount(),
                    links);
        }

        @Override
        public void close() throws InterruptedException {
            contexts.values().forEach(context -> starters.execute(context::close));
            starters.shutdown();
            starters.awaitTermination(TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
        }
    }
}

package org.hatask.benchmarks.durable;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.benchmarks.calls.ChildProcess;
import org.hatask.benchmarks.durable.DurableBenchmark.Options;
import org.hatask.support.jdbc.DatabaseProxy;
import org.hatask.support.jdbc.DatabaseServer;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The processes of one library: a submitter, the workers and a database server. Each library has its own server, so that the server's
 * counters and CPU time belong to one library. One thread at a time uses a deployment.
 */
final class Deployment implements AutoCloseable {

    private final Product product;
    private final Options options;
    private final boolean submitterExecutes;
    private final Declarations declarations;
    private final Path logFile = Files.createTempFile("tasks-", ".log");
    private final TaskLog log = new TaskLog(logFile);
    private final DatabaseServer server;
    private final DatabaseProxy proxy;
    private final HikariDataSource pool;
    private final JdbcTemplate jdbc;

    /** The running processes by their number. The first is the submitter. */
    private final NavigableMap<Integer, ChildProcess> processes = new TreeMap<>();

    /** The tasks whose worker was killed, and which therefore must run twice. */
    private final Set<Long> interruptedTasks = new HashSet<>();

    /** The backlogs during the kills. Those of their tasks that the killed worker was executing also run twice. */
    private final Set<Long> tasksBehindAKill = new HashSet<>();

    private int nextNumber = DurableProcess.SUBMITTER;

    /** The number of submitted tasks that insert a row. */
    private long expectedEffects;

    /**
     * Starts the database server.
     *
     * @param submitterExecutes whether the submitter is a further worker
     */
    Deployment(Product product, Options options, boolean submitterExecutes, Declarations declarations)
            throws Exception {
        this.product = product;
        this.options = options;
        this.submitterExecutes = submitterExecutes;
        this.declarations = declarations;
        log.setTenants(options.tenants());
        server = options.database().start(options.latency());
        proxy = new DatabaseProxy(server);
        pool = options.database().pool(server.url());
        pool.setMinimumIdle(1);
        if (options.database() == Database.POSTGRESQL) {
            pool.setConnectionInitSql("SET pg_stat_statements.track = none");
        }
        jdbc = new JdbcTemplate(pool);
    }

    /** Creates the tables and starts the nodes. */
    void start() throws Exception {
        if (options.database() == Database.POSTGRESQL) {
            jdbc.execute("CREATE EXTENSION pg_stat_statements");
        }
        String id = options.database() == Database.MYSQL ? "BIGINT AUTO_INCREMENT" : "BIGSERIAL";
        for (String table : List.of("orders", "invoices")) {
            jdbc.execute("CREATE TABLE " + table + " (id " + id + " PRIMARY KEY, description TEXT NOT NULL)");
        }
        product.create(options.database(), options.loads(), declarations).createTables(pool);
        scaleTo(options.workers());
        proxy.delay(options.latency().roundTrip());
    }

    /** Starts processes until the submitter and this many workers are running. Among equal nodes, the submitter is one of the workers. */
    void scaleTo(int workers) throws Exception {
        List<ChildProcess> started = new ArrayList<>();
        while (processes.size() < (options.hasEqualNodes() ? workers : 1 + workers)) {
            ChildProcess process = startProcess(nextNumber);
            processes.put(nextNumber++, process);
            started.add(process);
        }
        for (ChildProcess process : started) {
            process.awaitReady();
        }
    }

    /** Replaces all nodes, and keeps the database. */
    void restartNodes() throws Exception {
        stopNodes();
        nextNumber = DurableProcess.SUBMITTER;
        scaleTo(options.workers());
    }

    /** Stops the nodes in an orderly way, so that a profiler can write its output. */
    private void stopNodes() throws Exception {
        List<ChildProcess> running = List.copyOf(processes.values());
        processes.clear();
        Concurrently.run(running.size(), index -> running.get(index).close());
    }

    private ChildProcess startProcess(int number) throws IOException {
        String name = product + "-" + DurableProcess.name(number);
        List<String> javaOptions = new ArrayList<>(List.of("-Xms512m", "-Xmx512m"));
        options.javaOptions().forEach(option -> javaOptions.add(option.replace("%p", name)));
        boolean isSubmitter = number == DurableProcess.SUBMITTER && !options.hasEqualNodes();
        int threads = isSubmitter ? options.submitters() : options.threads();
        return ChildProcess.start(
                javaOptions,
                "durable-node",
                product.name(),
                "" + number,
                "" + threads,
                // Even without a delay, the proxy would cost time.
                options.latency().roundTrip().isZero() ? server.url() : proxy.url(),
                logFile.toString(),
                options.database().name(),
                options.loads().stream().map(Load::name).collect(Collectors.joining(",")),
                declarations.option(),
                "" + (isSubmitter ? submitterExecutes : options.hasEqualNodes()));
    }

    Product product() {
        return product;
    }

    String title() {
        return declarations.equals(Declarations.NONE) ? product.title() : product.title() + " " + declarations.option();
    }

    TaskLog log() {
        return log;
    }

    /** Returns the selected loads that this library supports. */
    List<Load> loads() {
        return options.loads().stream().filter(product::supports).toList();
    }

    /** Returns access to the database. On PostgreSQL, these statements do not count as {@linkplain #usage usage}. */
    JdbcTemplate jdbc() {
        return jdbc;
    }

    private ChildProcess submitter() {
        return processes.get(DurableProcess.SUBMITTER);
    }

    /** Sends a command that submits tasks to each process that submits, and waits for all of them. */
    private void requestSubmissions(String command, Load load, String arguments) throws IOException {
        long before = log.submitted();
        List<ChildProcess> submitters =
                options.hasEqualNodes() ? List.copyOf(processes.values()) : List.of(submitter());
        submitters.forEach(process -> process.send(command + " " + load.name() + " " + arguments));
        for (ChildProcess process : submitters) {
            process.readResponse();
        }
        expectedEffects += load.writes() ? log.submitted() - before : 0;
    }

    /** Submits as fast as the backlog allows, until the time is over or the number of tasks is reached. */
    private void submit(Load load, long millis, long tasks) throws IOException {
        requestSubmissions("submit", load, millis + " " + tasks + " " + product.maxBacklog());
    }

    /** Submits as fast as the backlog allows. */
    void submitFor(long millis, Load load) throws IOException {
        submit(load, millis, Long.MAX_VALUE);
    }

    void submitTasks(long tasks, Load load) throws IOException {
        submit(load, Duration.ofHours(1).toMillis(), tasks);
    }

    /** Lets each of the equal nodes submit its share of a rate. */
    void submitSteadily(long millis, Load load, int perSecond) throws IOException {
        requestSubmissions("steady", load, millis + " " + (double) perSecond / processes.size());
    }

    /** Stores tasks while the workers pause. */
    void storeBacklog(long tasks, Load load) throws IOException {
        requestFromWorkers("pause " + load.name());
        requestSubmissions("fill", load, "" + tasks);
        if (options.database() == Database.POSTGRESQL) {
            // Otherwise autovacuum would analyze the tables during some measurements, and not during others.
            jdbc.execute("ANALYZE");
        }
    }

    /** Lets the workers claim the tasks of {@link #storeBacklog}. */
    void releaseBacklog(Load load) throws IOException {
        requestFromWorkers("resume " + load.name());
    }

    private void requestFromWorkers(String command) throws IOException {
        for (ChildProcess worker :
                processes.tailMap(DurableProcess.SUBMITTER, false).values()) {
            worker.request(command);
        }
    }

    /** Submits at a low rate. Returns the nanoseconds from each submission to its result, or no values if the library provides none. */
    long[] trickle(int tasks, int perSecond) throws IOException {
        return Stream.of(submitter()
                        .request("trickle " + tasks + " " + perSecond)
                        .split(" "))
                .filter(word -> !word.isEmpty())
                .mapToLong(Long::parseLong)
                .toArray();
    }

    /** Returns the ids of a finished and of a waiting task of HA Task. */
    List<String> submitTemplates() throws IOException {
        return List.of(submitter().request("templates").split(" "));
    }

    /** Waits until the completions of all submitted tasks are stored, and returns that time. */
    long awaitCompletion() throws IOException {
        return Long.parseLong(submitter().request("await"));
    }

    /** Lets a worker do the work on finished tasks that the library would do later. */
    void finishDeferredWork() throws IOException {
        processes.lastEntry().getValue().request("deferred");
    }

    /** Makes the nodes of HA Task master in turn. */
    void promoteInTurn(int promotions) throws IOException {
        List<ChildProcess> nodes = List.copyOf(processes.values());
        for (int done = 0, turn = 0; done < promotions; turn++) {
            ChildProcess node = nodes.get(turn % nodes.size());
            if (!node.request("role").equals("master")) {
                node.request("promote");
                done++;
            }
        }
    }

    /** Lets HA Task run an empty task every second, until the deployment is closed. */
    void startSchedule() throws IOException {
        submitter().request("schedule");
    }

    /** Returns the runs of that schedule that have moved to the history. */
    long scheduledRuns() {
        return jdbc.queryForObject(
                "SELECT COUNT(*) FROM ha_task_history WHERE task = ?", Long.class, HaTaskApplication.SCHEDULED_TASK);
    }

    /** Promotes a node if the worker that executes this task does not have the role, which is "master" or "worker". */
    void giveRoleToWorker(long task, String role) throws IOException {
        int worker = log.worker(task);
        if (!processes.get(worker).request("role").equals(role)) {
            // The submitter accepts no tasks, and so cannot become master.
            int other = worker == processes.lastKey() ? processes.lowerKey(worker) : processes.lastKey();
            processes.get(role.equals("master") ? worker : other).request("promote");
        }
    }

    /** Sends SIGKILL to the worker that executes this task. */
    void killWorker(long task) {
        processes.remove(log.worker(task)).kill();
        interruptedTasks.add(task);
        LongStream.range(task + 1, log.submitted()).forEach(tasksBehindAKill::add);
    }

    /** Returns the number of tasks that did not run exactly as often as expected. */
    long wrongRunCounts() {
        return LongStream.range(0, log.submitted())
                .filter(task -> log.runs(task) != (interruptedTasks.contains(task) ? 2 : 1))
                .filter(task -> log.runs(task) != 2 || !tasksBehindAKill.contains(task))
                .count();
    }

    /** Throws unless each task that writes has inserted exactly one row. */
    void verifyEffects() {
        long rows = jdbc.queryForObject("SELECT COUNT(*) FROM invoices", Long.class);
        long tasks = jdbc.queryForObject("SELECT COUNT(DISTINCT description) FROM invoices", Long.class);
        if (rows != expectedEffects || tasks != expectedEffects) {
            throw new IllegalStateException("%d of %d writing tasks of %s have inserted %d rows."
                    .formatted(tasks, expectedEffects, title(), rows));
        }
    }

    /** Returns the resources used so far. Two values are comparable if no process has stopped in between. */
    Usage usage() throws IOException {
        Duration allCpu = ChildProcess.cpu(List.copyOf(processes.values()));
        Duration compilerCpu = Duration.ZERO;
        for (ChildProcess process : processes.values()) {
            compilerCpu = compilerCpu.plus(process.compilerCpu());
        }
        Duration submitterCpu = submitter().cpu().minus(submitter().compilerCpu());
        long[] counters = jdbc.queryForObject(options.database().countersQuery(), (row, index) ->
                new long[] {row.getLong(1), row.getLong(2), row.getLong(3)});
        return new Usage(
                counters[0],
                counters[1],
                counters[2],
                submitterCpu,
                allCpu.minus(compilerCpu).minus(submitterCpu),
                server.cpuTime(),
                compilerCpu,
                sumOfResponses("allocated"));
    }

    long replicatedBytes() {
        return options.database().replicatedBytes(jdbc);
    }

    /** Returns the bytes that the database server has sent on each open connection, by the client's address. Linux counts these bytes. */
    Map<String, Long> bytesSentByDatabase() throws IOException {
        Process ss = new ProcessBuilder(
                        "ss", "--tcp", "--info", "--numeric", "--oneline", "sport", "=", ":" + server.port())
                .redirectError(Redirect.INHERIT)
                .start();
        try (Scanner sockets = new Scanner(ss.getInputStream(), StandardCharsets.UTF_8)) {
            return sockets.findAll(":" + server.port() + " +(\\S+) .* bytes_acked:(\\d+)")
                    .collect(Collectors.toMap(socket -> socket.group(1), socket -> Long.parseLong(socket.group(2))));
        }
    }

    private long sumOfResponses(String command) throws IOException {
        long sum = 0;
        for (ChildProcess process : processes.values()) {
            sum += Long.parseLong(process.request(command));
        }
        return sum;
    }

    void awaitCompilersIdle(Duration timeout) throws InterruptedException {
        ChildProcess.awaitCompilersIdle(List.copyOf(processes.values()), timeout);
    }

    @Override
    public void close() throws Exception {
        try (server;
                proxy;
                pool) {
            stopNodes();
        } finally {
            Files.delete(logFile);
        }
    }
}

package org.hatask.benchmarks.durable;

import com.sun.management.ThreadMXBean;
import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.benchmarks.calls.ContenderProcess;
import org.hatask.benchmarks.durable.DurableContender.Node;
import org.hatask.benchmarks.durable.DurableContender.Submitter;
import org.springframework.jdbc.core.JdbcTemplate;

/** The submitter or a worker of a {@link Deployment}. Responds to each input line with one line, and exits at the end of the input. */
public final class DurableProcess {

    /** The number of the submitter's process. Workers have positive numbers. */
    static final int SUBMITTER = 0;

    /** Quartz advises three connections more than threads, and the other libraries need no more. */
    private static final int SPARE_CONNECTIONS = 4;

    private static final int BACKLOG_PAUSE_MILLIS = 20;
    private static final int TASKS_PER_FILLING_CALL = 1000;
    private static final int FILLING_THREADS = 2;
    private static final String INSERT_INVOICE = "INSERT INTO invoices (description) VALUES (?)";

    // Static, because JobRunr and Quartz call the body of a task without an instance.
    private static volatile TaskLog log;
    private static volatile int number;

    private final Node node;
    private final int threads;

    private DurableProcess(Node node, int threads) {
        this.node = node;
        this.threads = threads;
    }

    /** The body of every task in all libraries. Records the start and optionally sleeps. */
    public static void work(String argument) {
        long millis = log.recordStart(argument, number);
        if (millis > 0) {
            try {
                Thread.sleep(millis);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** The body of the tasks that {@linkplain Load#writes write}. */
    static void workAndWrite(JdbcTemplate jdbc, String argument) {
        work(argument);
        jdbc.update(INSERT_INVOICE, argument);
    }

    /** The body of a run of {@link Load#BULK}. */
    static void workAndWriteAll(JdbcTemplate jdbc, List<String> arguments) {
        arguments.forEach(DurableProcess::work);
        List<Object[]> rows =
                arguments.stream().map(argument -> new Object[] {argument}).toList();
        jdbc.batchUpdate(INSERT_INVOICE, rows);
    }

    static TaskLog log() {
        return log;
    }

    static String name(int number) {
        return number == SUBMITTER ? "submitter" : "worker-" + number;
    }

    /**
     * @param args the {@link Product}, the number of the process, the threads, the JDBC URL, the file of the {@link TaskLog}, the {@link
     *     Database}, the {@linkplain Load loads}, the {@link Declarations}, and whether the process both submits and executes tasks
     */
    public static void run(String... args) throws Exception {
        ContenderProcess.showLog();
        Database database = Database.valueOf(args[5]);
        List<Load> loads = Stream.of(args[6].split(",")).map(Load::valueOf).toList();
        DurableContender contender = Product.valueOf(args[0]).create(database, loads, Declarations.of(args[7]));
        number = Integer.parseInt(args[1]);
        int threads = Integer.parseInt(args[2]);
        log = new TaskLog(Path.of(args[4]));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (HikariDataSource pool = database.pool(args[3])) {
            pool.setMaximumPoolSize(threads + SPARE_CONNECTIONS);
            try (Node node = start(contender, pool, threads, Boolean.parseBoolean(args[8]))) {
                DurableProcess process = new DurableProcess(node, threads);
                ContenderProcess.respond("ready");
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    ContenderProcess.respond(process.execute(line.split(" ")));
                }
            }
        } catch (Exception e) {
            // A library's threads could keep this process alive, and the parent would wait for a response forever.
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static Node start(DurableContender contender, DataSource pool, int threads, boolean doesBoth)
            throws Exception {
        if (doesBoth) {
            return contender.startSubmittingWorker(name(number), pool, threads);
        }
        return number == SUBMITTER
                ? contender.startSubmitter(pool, threads)
                : contender.startWorker(name(number), pool, threads);
    }

    private String execute(String... command) throws Exception {
        return switch (command[0]) {
            case "submit" -> {
                submit(
                        Load.valueOf(command[1]),
                        Long.parseLong(command[2]),
                        Long.parseLong(command[3]),
                        Integer.parseInt(command[4]));
                yield "";
            }
            case "steady" -> {
                submitSteadily(Load.valueOf(command[1]), Long.parseLong(command[2]), Double.parseDouble(command[3]));
                yield "";
            }
            case "fill" -> {
                fill(Load.valueOf(command[1]), Long.parseLong(command[2]));
                yield "";
            }
            case "pause", "resume" -> {
                node.setPaused(Load.valueOf(command[1]), command[0].equals("pause"));
                yield "";
            }
            case "allocated" ->
                "" + ManagementFactory.getPlatformMXBean(ThreadMXBean.class).getTotalThreadAllocatedBytes();
            case "trickle" -> trickle(Integer.parseInt(command[1]), Integer.parseInt(command[2]));
            case "await" -> {
                log.awaitStarts();
                TaskLog.await("the completion of the tasks", () -> !submitter().hasUnfinished());
                yield "" + System.nanoTime();
            }
            case "templates" ->
                String.join(" ", ((HaTaskApplication.RunningNode) node).submitTemplates(log.recordSubmission()));
            case "deferred" -> {
                node.finishDeferredWork();
                yield "";
            }
            case "promote" -> {
                ((HaTaskApplication.RunningNode) node).promote(name(number));
                yield "";
            }
            case "schedule" -> {
                ((HaTaskApplication.RunningNode) node).startSchedule();
                yield "";
            }
            case "role" -> node.role();
            default -> throw new IllegalArgumentException("'" + command[0] + "' is not a known command.");
        };
    }

    private Submitter submitter() {
        return (Submitter) node;
    }

    /** Submits from all threads, one task per call, until the time is over or the number of tasks is reached. */
    private void submit(Load load, long millis, long tasks, int maxBacklog) throws Exception {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        AtomicLong left = new AtomicLong(tasks);
        Concurrently.run(threads, thread -> {
            while (System.nanoTime() - end < 0) {
                if (log.submitted() - log.started() >= maxBacklog) {
                    Thread.sleep(BACKLOG_PAUSE_MILLIS);
                } else if (left.getAndDecrement() <= 0) {
                    return;
                } else {
                    submitter().submit(load, log.recordSubmission());
                }
            }
        });
    }

    /** Submits from all threads at random times, which do not depend on the duration of a submission. */
    private void submitSteadily(Load load, long millis, double perSecond) throws Exception {
        long start = System.nanoTime();
        double meanPause = threads * 1e9 / perSecond;
        Concurrently.run(threads, thread -> {
            // Each library gets the same times.
            SplittableRandom random = new SplittableRandom((long) number * threads + thread);
            long due = Math.round(random.nextExponential() * meanPause);
            while (due < TimeUnit.MILLISECONDS.toNanos(millis)) {
                Thread.sleep(Duration.ofNanos(start + due - System.nanoTime()));
                submitter().submit(load, log.recordSubmission());
                due += Math.round(random.nextExponential() * meanPause);
            }
        });
    }

    /** Stores tasks with few calls. */
    private void fill(Load load, long tasks) throws Exception {
        AtomicLong left = new AtomicLong(tasks);
        Concurrently.run(FILLING_THREADS, _ -> {
            long remaining;
            while ((remaining = left.getAndAdd(-TASKS_PER_FILLING_CALL)) > 0) {
                List<String> arguments = Stream.generate(log::recordSubmission)
                        .limit(Math.min(remaining, TASKS_PER_FILLING_CALL))
                        .toList();
                submitter().submitAll(load, arguments);
            }
        });
    }

    /** Submits tasks at a low rate. Returns the nanoseconds from each submission to its result, if the library provides results. */
    private String trickle(int tasks, int perSecond) throws InterruptedException {
        // Regular pauses could be in step with the polls of the workers.
        Random random = new Random(1);
        List<CompletableFuture<Long>> results = new ArrayList<>();
        for (int i = 0; i < tasks; i++) {
            Thread.sleep(Math.round(random.nextExponential() * 1000 / perSecond));
            long start = System.nanoTime();
            CompletableFuture<?> result = submitter().submitForResult(log.recordSubmission());
            if (result != null) {
                results.add(result.orTimeout(1, TimeUnit.MINUTES).thenApply(value -> System.nanoTime() - start));
            }
        }
        return results.stream().map(result -> "" + result.join()).collect(Collectors.joining(" "));
    }
}

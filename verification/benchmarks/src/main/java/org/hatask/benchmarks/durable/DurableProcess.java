package org.hatask.benchmarks.durable;

import com.sun.management.ThreadMXBean;
import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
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

    /** The body of the tasks of {@link Load#WRITING}. */
    static void workAndWrite(JdbcTemplate jdbc, String argument) {
        work(argument);
        jdbc.update("INSERT INTO invoices (description) VALUES (?)", argument);
    }

    static String name(int number) {
        return number == SUBMITTER ? "submitter" : "worker-" + number;
    }

    /**
     * @param args the {@link Product}, the number of the process, the threads, the JDBC URL, the file of the {@link TaskLog}, the {@link
     *     Database}, the {@linkplain Load loads}, the {@link Declarations}, and whether the submitter executes tasks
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

    private static Node start(DurableContender contender, DataSource pool, int threads, boolean submitterExecutes)
            throws Exception {
        if (number != SUBMITTER) {
            return contender.startWorker(name(number), pool, threads);
        }
        return submitterExecutes
                ? contender.startSubmittingWorker(name(number), pool, threads)
                : contender.startSubmitter(pool, threads);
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

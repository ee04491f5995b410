package org.hatask.proof;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/**
 * Durable tasks that append a line to the node's file when they start and finish. Each line is one write, so the line survives a kill
 * of the process.
 */
@Component
public class ProofTasks {

    public static final String SCHEDULED = "scheduled";

    private final FileOutputStream file;

    ProofTasks(@Value("${proof.directory}") String directory, @Value("${ha.node.id}") String node) throws IOException {
        this.file = new FileOutputStream(directory + "/" + node + ".runs", true);
    }

    /** Returns the attempts that a repeatable task needs without node failures: every tenth task fails once. */
    public static int attemptsOf(int number) {
        return number % 10 == 0 ? 2 : 1;
    }

    @HaTask(
            name = "repeatable",
            delivery = Delivery.DURABLE,
            retry = @Retry(maxAttempts = 10, delay = "200ms", maxDelay = "5s"))
    public void repeatable(int number, int millis) throws InterruptedException {
        note("begin", "repeatable", number);
        if (TaskContext.current().attempt() < attemptsOf(number)) {
            throw new IllegalStateException("the first attempt of every tenth task fails");
        }
        TimeUnit.MILLISECONDS.sleep(millis);
        note("end", "repeatable", number);
    }

    @HaTask(name = "once", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
    public void once(int number, int millis) throws InterruptedException {
        note("begin", "once", number);
        TimeUnit.MILLISECONDS.sleep(millis);
        note("end", "once", number);
    }

    /** Runs on a schedule, and records its start time instead of a number. */
    @HaTask(
            name = SCHEDULED,
            delivery = Delivery.DURABLE,
            retry = @Retry(maxAttempts = 10, delay = "200ms", maxDelay = "5s"))
    public void scheduled(int schedule, int everySeconds) throws InterruptedException {
        String name = SCHEDULED + "-" + everySeconds + "-" + schedule + "-"
                + TaskContext.current().scheduledTime().orElseThrow().getEpochSecond();
        note("begin", name, (int) Instant.now().getEpochSecond());
        TimeUnit.MILLISECONDS.sleep(50);
        note("end", name, 0);
    }

    /** Runs until interrupted. */
    @HaTask(name = "endless", delivery = Delivery.DURABLE)
    public void endless() throws InterruptedException {
        note("begin", "endless", 0);
        try {
            new CountDownLatch(1).await();
        } finally {
            note("end", "endless", 0);
        }
    }

    private void note(String what, String task, int number) {
        TaskContext context = TaskContext.current();
        String line = what + " " + task + " " + number + " " + context.taskId() + " " + context.attempt() + "\n";
        synchronized (file) {
            try {
                file.write(line.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

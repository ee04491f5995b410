package org.hatask.campaign.soak.app;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Runs nodes one after another in one JVM, which is faster than starting processes. Every second node reuses the same id; the
 * others get a new id, as pods do. Any resources that a closed node leaks accumulate in this JVM.
 */
public final class RestartingNode {

    /** The time for a closed node to finish its asynchronous cleanup. */
    private static final int CLEANUP_MILLIS = 1_000;

    private static final CountDownLatch NEVER = new CountDownLatch(1);

    private RestartingNode() {}

    public static void main(String[] args) throws Exception {
        for (int number = 1; ; number++) {
            String id = number % 2 == 0 ? "r1" : "r1-" + number;
            Path restarts = runOne(id, args);
            Files.writeString(restarts, id + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            pauseForMeasurement(restarts.resolveSibling("hold"), restarts.resolveSibling("held"));
        }
    }

    /** Runs one node. This is a separate method, so that no local variable references the node afterwards. */
    private static Path runOne(String id, String[] args) throws InterruptedException {
        try (ConfigurableApplicationContext node = new SpringApplicationBuilder(SoakNode.class)
                .registerShutdownHook(false)
                .properties("ha.node.id=" + id)
                .run(args)) {
            pause(ThreadLocalRandom.current().nextInt(1_000, 3_000));
            return Path.of(node.getEnvironment().getRequiredProperty("soak.restarts"));
        }
    }

    /** Pauses between two nodes while the soak test measures this JVM. */
    private static void pauseForMeasurement(Path hold, Path held) throws Exception {
        if (Files.exists(hold)) {
            releaseLastApplication();
            pause(CLEANUP_MILLIS);
            Files.createFile(held);
            while (Files.exists(hold)) {
                pause(20);
            }
            Files.delete(held);
        }
    }

    /** Starts an empty application, because Spring Boot's logging retains the last application through its environment. */
    private static void releaseLastApplication() {
        new SpringApplicationBuilder(Object.class)
                .web(WebApplicationType.NONE)
                .registerShutdownHook(false)
                .run()
                .close();
    }

    private static void pause(int millis) throws InterruptedException {
        NEVER.await(millis, TimeUnit.MILLISECONDS);
    }
}

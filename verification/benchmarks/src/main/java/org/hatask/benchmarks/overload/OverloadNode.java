package org.hatask.benchmarks.overload;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.hatask.HaCluster;
import org.hatask.benchmarks.calls.ContenderProcess;
import org.hatask.benchmarks.calls.WebApplication;
import org.hatask.support.Polling;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** A child process of a {@link Cluster}. */
public final class OverloadNode {

    private final HaCluster cluster;
    private final Tasks tasks;
    private @Nullable Run run;

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Tasks.class)
    static class Application {}

    private OverloadNode(ConfigurableApplicationContext context) {
        this.cluster = context.getBean(HaCluster.class);
        this.tasks = context.getBean(Tasks.class);
    }

    /** Starts a node, responds to each input line, and returns at the end of the input. */
    public static void serve(String... properties) throws IOException, InterruptedException {
        ContenderProcess.showLog();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            OverloadNode node = new OverloadNode(WebApplication.start(Application.class, 0, List.of(properties)));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                ContenderProcess.respond(node.execute(line.split(" ", -1)));
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            // The threads of the application would keep the process alive, and its parent would wait forever.
            try {
                e.printStackTrace();
            } finally {
                Runtime.getRuntime().halt(1);
            }
        }
    }

    private String execute(String... command) throws InterruptedException {
        switch (command[0]) {
            case "await-members" -> {
                int members = Integer.parseInt(command[1]);
                if (!Polling.until(
                        Duration.ofMinutes(2), () -> cluster.members().size() == members)) {
                    throw new IllegalStateException("The only members are " + cluster.members());
                }
            }
            case "call-empty" -> {
                for (int left = Integer.parseInt(command[2]); left > 0; left--) {
                    Tasks.callEmpty(tasks, Load.valueOf(command[1]));
                }
            }
            case "prepare" ->
                run = new Run(
                        Load.valueOf(command[1]),
                        tasks,
                        Boolean.parseBoolean(command[2]),
                        Integer.parseInt(command[3]),
                        Long.parseLong(command[4]));
            case "play" -> {
                return Objects.requireNonNull(run)
                        .play(Long.parseLong(command[1]), Long.parseLong(command[2]))
                        .toLine();
            }
            default -> throw new IllegalArgumentException("'" + command[0] + "' is not a known command.");
        }
        return "done";
    }
}

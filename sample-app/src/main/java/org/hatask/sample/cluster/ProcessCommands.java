package org.hatask.sample.cluster;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * Does to a process of a cluster what {@code sample-app/cluster kill n2} asks for in another terminal, and says when one has ended. The
 * order comes as a file that is gone once it is carried out. Used by one thread.
 */
final class ProcessCommands {

    private final DeskCluster cluster;
    private final PrintStream out;
    private final Path commandFile;
    private final Set<ChildProcess> alive;

    ProcessCommands(DeskCluster cluster, PrintStream out) {
        this.cluster = cluster;
        this.out = out;
        this.commandFile = cluster.directory().resolve("order");
        this.alive = new HashSet<>(cluster.processes());
    }

    void poll() throws IOException {
        if (Files.exists(commandFile)) {
            String[] words = Files.readString(commandFile).strip().split(" ");
            for (ChildProcess process : cluster.processes()) {
                if (process.name().equals(words[1])) {
                    print(String.join(" ", words));
                    execute(words[0], process);
                }
            }
            Files.delete(commandFile);
        }
        for (ChildProcess process : cluster.processes()) {
            if (process.isAlive()) {
                alive.add(process);
            } else if (alive.remove(process) && !AtExit.isEnding()) {
                print(process.name() + " has ended with status " + process.exitStatus()
                        + ". To start it again: sample-app/cluster start " + process.name());
            }
        }
    }

    private static void execute(String action, ChildProcess process) {
        switch (action) {
            case "kill" -> process.kill9();
            case "pause" -> process.pause();
            case "resume" -> process.resume();
            case "stop" -> {
                process.resume();
                process.terminate();
            }
            case "start" -> {
                if (!process.isAlive()) {
                    process.start();
                }
            }
            default -> throw new IllegalArgumentException(action);
        }
    }

    private void print(String what) {
        out.println("==== " + what);
    }
}

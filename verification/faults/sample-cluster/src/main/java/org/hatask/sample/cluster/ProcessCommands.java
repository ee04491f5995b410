package org.hatask.sample.cluster;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.hatask.support.process.JavaProcess;

/**
 * Executes commands such as {@code sample-app/cluster kill n2} from another terminal, and reports processes that have exited. A
 * command arrives as a file, which is deleted after the execution. Used by one thread.
 */
final class ProcessCommands {

    private final DeskCluster cluster;
    private final PrintStream out;
    private final Path commandFile;
    private final Set<JavaProcess> alive;

    ProcessCommands(DeskCluster cluster, PrintStream out) {
        this.cluster = cluster;
        this.out = out;
        this.commandFile = cluster.directory().resolve("command");
        this.alive = new HashSet<>(cluster.processes());
    }

    void poll() throws IOException {
        if (Files.exists(commandFile)) {
            String[] words = Files.readString(commandFile).strip().split(" ");
            for (JavaProcess process : cluster.processes()) {
                if (process.name().equals(words[1])) {
                    print(String.join(" ", words));
                    execute(words[0], process);
                }
            }
            Files.delete(commandFile);
        }
        for (JavaProcess process : cluster.processes()) {
            if (process.isAlive()) {
                alive.add(process);
            } else if (alive.remove(process)) {
                print(process.name() + " exited with status " + process.exitStatus()
                        + ". To start it again: sample-app/cluster start " + process.name());
            }
        }
    }

    private void execute(String action, JavaProcess process) {
        switch (action) {
            case "kill" -> process.kill();
            case "pause" -> {
                if (JavaProcess.HAS_SIGNALS) {
                    process.pause();
                } else {
                    print(process.name() + " keeps running, because Windows cannot pause a process. Use kill instead.");
                }
            }
            case "resume" -> process.resume();
            case "stop" -> process.terminate();
            case "break" -> cluster.node(process.name()).breakDisk();
            case "repair" -> cluster.node(process.name()).repairDisk();
            case "start" -> {
                if (!process.isAlive()) {
                    process.start();
                }
            }
            default -> throw new IllegalArgumentException(action);
        }
    }

    private void print(String message) {
        out.println("==== " + message);
    }
}

package org.hatask.support.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A JVM that a test starts from a class path, with its output in a file. It ends with the test's at the latest. */
public final class JavaProcess implements AutoCloseable {

    private static final Set<Process> STARTED = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> STARTED.forEach(Process::destroyForcibly)));
    }

    private final Process process;
    private final Path log;

    /**
     * @param log is appended to; its directory is the home and that of the temporary files, too
     * @param arguments the main class and what it is to get, behind options of the JVM
     */
    public JavaProcess(Path log, List<Path> classPath, List<String> arguments) throws IOException {
        this.log = log;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:MetaspaceSize=128m",
                "-Xmx256m",
                "-Djava.io.tmpdir=" + log.toAbsolutePath().getParent(),
                "-Duser.home=" + log.toAbsolutePath().getParent(),
                "-cp",
                classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator))));
        command.addAll(arguments);
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        STARTED.add(process);
        process.onExit().thenAccept(STARTED::remove);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** SIGTERM, and waits for the end. Returns the exit status. */
    public int stop(Duration patience) throws InterruptedException {
        process.toHandle().destroy();
        return awaitEnd(patience);
    }

    /** Returns the exit status. */
    public int awaitEnd(Duration patience) throws InterruptedException {
        if (!process.waitFor(patience.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new AssertionError("still alive after " + patience + ": " + log);
        }
        return process.exitValue();
    }

    /** SIGKILL: it has no chance to say anything to anybody. */
    @Override
    public void close() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    public String log() throws IOException {
        return Files.readString(log);
    }
}

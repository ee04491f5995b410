package org.hatask.support.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A small JVM that kills the children of this JVM when this JVM has exited. It reads from a pipe that this JVM holds open.
 * Unlike a shutdown hook, this also works if this JVM is killed, and if a child is paused. Thread-safe.
 */
final class Watchdog {

    private static @Nullable Process process;

    private Watchdog() {}

    /** Starts a process that does not outlive this JVM. The first call also starts the watchdog. */
    static synchronized Process startChild(ProcessBuilder builder) throws IOException {
        if (process == null || !process.isAlive()) {
            process = start();
        }
        Process child = builder.start();
        process.getOutputStream().write((child.pid() + "\n").getBytes(StandardCharsets.US_ASCII));
        process.getOutputStream().flush();
        return child;
    }

    /** Runs a copy of the class file, because the original can be in a nested jar, which a class path cannot name. */
    private static Process start() throws IOException {
        String resource = WatchdogMain.class.getName().replace('.', '/') + ".class";
        Path classPath = Files.createTempDirectory("watchdog");
        Path copy = classPath.resolve(resource);
        try (InputStream original = Objects.requireNonNull(WatchdogMain.class.getResourceAsStream("/" + resource))) {
            Files.createDirectories(copy.getParent());
            Files.copy(original, copy);
            return awaitReady(new ProcessBuilder(
                            JavaProcess.JAVA,
                            "-Xmx16m",
                            "-Xint",
                            "-XX:+UseSerialGC",
                            "-XX:-UsePerfData",
                            "-cp",
                            classPath.toString(),
                            WatchdogMain.class.getName())
                    .redirectErrorStream(true)
                    .start());
        } finally {
            for (Path path = copy; path.startsWith(classPath); path = path.getParent()) {
                Files.deleteIfExists(path);
            }
        }
    }

    private static Process awaitReady(Process watchdog) throws IOException {
        StringBuilder output = new StringBuilder();
        BufferedReader reader = watchdog.inputReader();
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
            if (line.equals(WatchdogMain.READY)) {
                return watchdog;
            }
            output.append('\n').append(line);
        }
        throw new IOException("The watchdog exited during its start:" + output);
    }
}

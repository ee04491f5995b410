package org.hatask.internal.metrics;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs Prometheus's {@code promtool} from the binaries that are installed on this machine. */
final class Promtool {

    private Promtool() {}

    /** Returns whether the test should run. In CI, a missing tool is a failure, not a reason to skip. */
    static boolean isAvailable() {
        return "true".equals(System.getenv("CI")) || find().isPresent();
    }

    /** Runs the tool to completion and returns its output. */
    static String run(String... arguments) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(find().orElseThrow(
                        () -> new AssertionError("There is no promtool on this machine. Install it, on Debian with:"
                                + " apt-get install --no-install-recommends prometheus"))
                .toString());
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes());
        if (!process.waitFor(60, TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new AssertionError(String.join(" ", command) + " failed:\n" + output);
        }
        return output;
    }

    private static Optional<Path> find() {
        return Stream.of(System.getenv("PATH").split(":"))
                .map(place -> Path.of(place, "promtool"))
                .filter(Files::isExecutable)
                .findFirst();
    }
}

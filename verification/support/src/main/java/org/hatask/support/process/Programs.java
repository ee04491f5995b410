package org.hatask.support.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/** Finds and runs the programs that {@code .ci/install} installs. */
public final class Programs {

    private static final List<String> MORE_PLACES = List.of(
            "/usr/sbin",
            "/usr/local/mysql/bin",
            "/usr/local/kubernetes/bin",
            "/usr/local/kubectl/bin",
            "/usr/local/docker-compose/bin");

    /** @param output standard output and standard error */
    public record Result(int status, String output) {}

    private Programs() {}

    /** Returns the path of a program that has one of these names. A missing program skips the test, and fails it in CI. */
    public static String assumeInstalled(String... names) {
        return places().flatMap(place -> Stream.of(names).map(place::resolve))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElseThrow(() -> missing(names[0]));
    }

    /** Returns the exception that skips a test because something is not installed, or that fails the test in CI. */
    public static RuntimeException missing(String name) {
        return areRequired()
                ? new IllegalStateException(missingMessage(name))
                : new TestAbortedException(missingMessage(name));
    }

    public static String missingMessage(String name) {
        return name + " is not installed. On Debian, run .ci/install";
    }

    /** Returns whether this build runs in CI, where no test may be skipped for a missing program. */
    public static boolean areRequired() {
        return "true".equals(System.getenv("CI"));
    }

    /** Returns the directories of the PATH, and those that {@code .ci/install} fills. */
    public static Stream<Path> places() {
        return Stream.concat(Stream.of(System.getenv("PATH").split(File.pathSeparator)), MORE_PLACES.stream())
                .map(Path::of);
    }

    /** Runs a command until it exits. */
    public static Result run(List<String> command) {
        try (JavaProcess process = JavaProcess.program(command).start()) {
            String output = new String(process.process().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Result(process.awaitExit(Duration.ofMinutes(1)), output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package org.hatask.support.process;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Finds and runs the programs that {@code .ci/install} installs. */
public final class Programs {

    private static final String MORE_PLACES = ":/usr/sbin:/usr/local/kubernetes/bin:/usr/local/docker-compose/bin";

    /** @param output standard output and standard error */
    public record Result(int status, String output) {}

    private Programs() {}

    /** Returns the path of a program, or skips the test if the program is missing. */
    public static String assumeInstalled(String name) {
        return Stream.of((System.getenv("PATH") + MORE_PLACES).split(":"))
                .map(place -> Path.of(place, name))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElseGet(() -> abort("There is no " + name + " on this machine. See .ci/install"));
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

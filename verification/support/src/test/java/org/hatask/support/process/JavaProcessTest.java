package org.hatask.support.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.hatask.support.Extended;
import org.hatask.support.Polling;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
@Extended
class JavaProcessTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    /** Prints lines until it is stopped, or fails if it gets an argument. */
    public static final class Ticker {

        private Ticker() {}

        public static void main(String[] args) {
            if (args.length > 0) {
                throw new IllegalStateException("failure requested by " + args[0]);
            }
            while (true) {
                System.out.println("tick");
                Polling.pause(Duration.ofMillis(20));
            }
        }
    }

    @Test
    void pausedProcessContinuesAfterResume() {
        try (JavaProcess child = ticker().start()) {
            child.await("it ticks", TIMEOUT, () -> !child.log().isEmpty());
            child.pause();
            await().until(() ->
                    Files.readString(Path.of("/proc/" + child.pid() + "/stat")).contains(") T "));
            int length = child.log().length();
            child.resume();
            child.await("it ticks again", TIMEOUT, () -> child.log().length() > length);
        }
    }

    @Test
    void closeKillsAPausedProcess() {
        JavaProcess child = ticker().start();
        child.pause();
        child.close();
        assertThat(child.isAlive()).isFalse();
    }

    @Test
    void stoppedProcessCanBeStartedAgain() {
        try (JavaProcess child = ticker().start()) {
            assertThat(child.stop(TIMEOUT)).isTrue();
            child.start();
            assertThat(child.isAlive()).isTrue();
        }
    }

    @Test
    void awaitShowsTheEndOfTheLogIfTheProcessExits() {
        try (JavaProcess child = ticker().arguments("test").start()) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> child.await("it is ready", TIMEOUT, () -> false))
                    .withMessageContaining("ticker exited with status 1")
                    .withMessageContaining("failure requested by test");
        }
    }

    private JavaProcess.Builder ticker() {
        return JavaProcess.mainClass(Ticker.class.getName())
                .name("ticker")
                .lightweight()
                .logFile(directory.resolve("ticker.log"));
    }
}

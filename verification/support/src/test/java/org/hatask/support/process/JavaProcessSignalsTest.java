package org.hatask.support.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
@Extended
class JavaProcessSignalsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    static final class Idle {
        public static void main(String[] args) throws InterruptedException {
            System.out.println("started");
            new CountDownLatch(1).await();
        }
    }

    static final class ParentOfPausedChild {
        public static void main(String[] args) throws InterruptedException {
            JavaProcess child = jvm(Idle.class).start();
            child.pause();
            System.out.println(child.pid());
            new CountDownLatch(1).await();
        }
    }

    static final class Parent {
        public static void main(String[] args) throws InterruptedException {
            System.out.println(jvm(Idle.class).start().pid());
            new CountDownLatch(1).await();
        }
    }

    @Test
    void withoutAShellAChildStartsAndDiesWhenItsParentIsKilled(@TempDir Path empty) throws IOException {
        long child;
        try (JavaProcess parent = jvm(Parent.class)
                .environment(Map.of("PATH", empty.toString()))
                .inheritErrors()
                .start()) {
            child = Long.parseLong(parent.process().inputReader().readLine());
            assertThat(hasExited(child)).isFalse();
        }

        await().atMost(TIMEOUT).until(() -> hasExited(child));
    }

    @Test
    void theWatchdogSurvivesASignalToTheWholeProcessGroup() throws IOException {
        long child;
        try (JavaProcess parent = jvm(ParentOfPausedChild.class).inheritErrors().start()) {
            child = Long.parseLong(parent.process().inputReader().readLine());
            ProcessHandle watchdog = parent.process()
                    .children()
                    .filter(each -> each.info().commandLine().orElse("").endsWith(WatchdogMain.class.getName()))
                    .findFirst()
                    .orElseThrow();

            watchdog.destroy();

            await().during(Duration.ofMillis(500)).atMost(TIMEOUT).until(watchdog::isAlive);
        }

        await().atMost(TIMEOUT).until(() -> hasExited(child));
    }

    @Test
    void aPausedChildDiesWhenItsParentIsKilled() throws IOException {
        long child;
        try (JavaProcess parent = jvm(ParentOfPausedChild.class).inheritErrors().start()) {
            child = Long.parseLong(parent.process().inputReader().readLine());
            assertThat(hasExited(child)).isFalse();
        }

        await().atMost(TIMEOUT).until(() -> hasExited(child));
    }

    @Test
    void aPausedProcessHandlesSigtermWhenResumedAndCanBeRestarted() throws IOException {
        try (JavaProcess process = jvm(Idle.class).inheritErrors().start()) {
            assertThat(process.process().inputReader().readLine()).isEqualTo("started");
            process.pause();
            process.terminate();
            assertThat(process.isRunning()).isFalse();

            process.resume();
            assertThat(process.awaitExit(TIMEOUT)).isEqualTo(143);

            process.start();
            assertThat(process.isRunning()).isTrue();
        }
    }

    private static JavaProcess.Builder jvm(Class<?> main) {
        return JavaProcess.mainClass(main.getName()).lightweight();
    }

    /** In a container without an init process, an orphan stays a zombie, which the JDK reports as alive. */
    private static boolean hasExited(long pid) throws IOException {
        try {
            return !ProcessHandle.of(pid).map(ProcessHandle::isAlive).orElse(false)
                    || (Files.isDirectory(Path.of("/proc"))
                            && Files.readString(Path.of("/proc", Long.toString(pid), "stat"))
                                    .contains(") Z "));
        } catch (NoSuchFileException e) {
            return true;
        }
    }
}

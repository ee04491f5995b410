package org.hatask.support.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.hatask.support.Proof;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.ProcessStat;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Proof
class BrowserTest {

    static final class Parent {
        public static void main(String[] args) throws Exception {
            Browser.start().open("data:text/html,page");
            System.out.println("The page is open");
            new CountDownLatch(1).await();
        }
    }

    /** The tests of the console look for these words, and would always pass without them. */
    @Test
    void exceptionsAndPolicyViolationsAreErrors() throws IOException {
        try (Browser browser = Browser.start()) {
            browser.open("data:text/html,<meta http-equiv='Content-Security-Policy' content='img-src https:'>"
                    + "<img src='data:,'><script>reportError(new Error('reported'));"
                    + " Promise.reject(new Error('rejected')); throw new Error('thrown')</script>");

            await().untilAsserted(() -> assertThat(browser.errors())
                    .anyMatch(error -> error.matches(".*Uncaught.*reported"))
                    .anyMatch(error -> error.matches(".*Uncaught.*rejected"))
                    .anyMatch(error -> error.matches(".*Uncaught.*thrown"))
                    .anyMatch(error -> error.contains("Content Security")));
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theBrowserAndItsDriverExitWhenTheirJvmIsKilled(@TempDir Path directory) {
        Programs.assumeInstalled("chromedriver");
        List<ProcessHandle> started;
        try (JavaProcess parent = JavaProcess.mainClass(Parent.class.getName())
                .lightweight()
                .logFile(directory.resolve("parent.log"))
                .start()) {
            parent.await("the page", Duration.ofMinutes(2), () -> parent.log().contains("The page is open"));
            started = parent.process().descendants().toList();
        }

        assertThat(started).as("the watchdog, the driver and Chromium").hasSizeGreaterThan(2);
        await().untilAsserted(() -> assertThat(started).allMatch(BrowserTest::hasExited));
    }

    /** In a container without an init process, an orphan stays a zombie. */
    private static boolean hasExited(ProcessHandle process) {
        return ProcessStat.read(Path.of("/proc", Long.toString(process.pid())))
                .map(stat -> stat.state().equals("Z"))
                .orElse(true);
    }
}

package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.OffRole;
import org.hatask.Role;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the warning for a schedule that calls a MASTER task from every node. */
@ExtendWith(OutputCaptureExtension.class)
class ScheduledCallerTest {

    private static final String RARELY = "0 0 0 29 2 *";

    interface Closing<T> {
        void close(T day);
    }

    static class Books implements Closing<String> {
        @HaTask(role = Role.MASTER)
        @Override
        public void close(String day) {}

        @HaTask(role = Role.MASTER, offRole = OffRole.SKIP)
        public void skipped() {}

        @HaTask
        public void anywhere() {}
    }

    static class Door {
        void close(String day) {}
    }

    @EnableScheduling
    static class Jobs {
        private Books books;
        private Closing<String> closing;

        @Scheduled(cron = RARELY)
        void direct() {
            books.close("a");
        }

        @Scheduled(cron = RARELY)
        @Scheduled(cron = RARELY)
        void throughInterface() {
            closing.close("a");
        }

        @Scheduled(cron = RARELY)
        void inLambda() {
            List.of("a").forEach(day -> books.close(day.trim()));
        }

        @Scheduled(cron = RARELY)
        void harmless() {
            books.skipped();
            books.anywhere();
            new Door().close("a");
        }

        @Scheduled(cron = RARELY)
        @HaTask
        public void onceInTheCluster() {
            books.close("a");
        }

        void notScheduled() {
            books.close("a");
        }
    }

    @MasterOnly
    static class MasterJobs {
        private Books books;

        @Scheduled(cron = RARELY)
        public void onTheMaster() {
            books.close("a");
        }
    }

    @Test
    void onlySchedulesThatRepeatAMasterTaskAreReported(CapturedOutput output) {
        new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(HaAutoConfiguration.class, HaCoordinationAutoConfiguration.class))
                .withPropertyValues("ha.standalone=true")
                .withBean("jobs", Jobs.class)
                .withBean("masterJobs", MasterJobs.class)
                .withBean("books", Books.class)
                .run(context -> assertThat(context).hasNotFailed());

        Pattern warning = Pattern.compile("(\\w+)\\(\\) has @Scheduled without @HaTask");
        assertThat(warning.matcher(output.toString()).results().map(match -> match.group(1)))
                .containsExactlyInAnyOrder("direct", "throughInterface", "inLambda");
    }
}

package org.hatask.documented;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.support.Extended;
import org.hatask.support.GuideCode;
import org.hatask.test.AutoConfigureTestTasks;
import org.hatask.test.TestTasks;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.util.ReflectionTestUtils;

/** Runs the code of {@code docs/flow-control.md} that limits the total delay of a replaced task. */
@SpringBootTest(classes = DebouncingTest.Application.class, properties = "ha.task-store.type=jdbc")
@AutoConfigureTestTasks
@Extended
class DebouncingTest {

    private static final long ARTICLE = 1;
    private static final long ARTICLE_THAT_FAILS_ONCE = 2;

    private static SampleContext changes;

    @Autowired
    private TestTasks testTasks;

    static class SearchIndex {

        @HaTask(name = "searchIndex.update", delivery = Delivery.DURABLE, retry = @Retry(delay = "1m"))
        public void update(long article) {
            if (article == ARTICLE_THAT_FAILS_ONCE && TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("The index is unavailable");
            }
        }
    }

    @EnableAutoConfiguration
    @Import(SearchIndex.class)
    static class Application {}

    @BeforeAll
    static void compile(@TempDir Path folder) throws Exception {
        String sample = new GuideCode("docs/flow-control.md").sampleWith("submittedAt()");
        String code = "class BoundedChanges extends SampleContext {" + sample + "}";
        Class<?> type = GuideCode.compile(code, MethodHandles.lookup(), folder).stream()
                .filter(SampleContext.class::isAssignableFrom)
                .findFirst()
                .orElseThrow();
        changes = (SampleContext) BeanUtils.instantiateClass(type);
    }

    @BeforeEach
    void setFieldsOfTheSample(@Autowired HaTasks tasks) {
        changes.tasks = tasks;
        changes.clock = testTasks.clock();
    }

    @Test
    void aFewChangesCauseOneUpdateThirtySecondsAfterTheLast() {
        assertThat(secondsOfUpdates(ARTICLE, 20, 600)).containsExactly(50);
    }

    @Test
    void steadyChangesCauseAnUpdateEveryFiveMinutes() {
        assertThat(secondsOfUpdates(ARTICLE, 600, 600)).containsExactly(300, 600);
    }

    @Test
    void steadyChangesDoNotPostponeARetry() {
        change(ARTICLE_THAT_FAILS_ONCE);
        testTasks.moveClock(Duration.ofSeconds(30));
        assertThatIllegalStateException().isThrownBy(testTasks::runDue);

        assertThat(secondsOfUpdates(ARTICLE_THAT_FAILS_ONCE, 60, 60)).containsExactly(30);
    }

    /** Changes the article every ten seconds until {@code lastChange}, and returns the seconds at which an update ran. */
    private List<Integer> secondsOfUpdates(long article, int lastChange, int end) {
        List<Integer> updates = new ArrayList<>();
        for (int second = 0; second <= end; second += 10) {
            if (!testTasks.runDue().isEmpty()) {
                updates.add(second);
            }
            if (second <= lastChange) {
                change(article);
            }
            testTasks.moveClock(Duration.ofSeconds(10));
        }
        return updates;
    }

    private static void change(long article) {
        ReflectionTestUtils.invokeMethod(changes, "changed", article);
    }
}

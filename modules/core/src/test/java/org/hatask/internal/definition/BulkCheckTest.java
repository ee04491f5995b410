package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.hatask.Delivery.DURABLE;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskKey;
import org.hatask.internal.definition.TaskOverride.RetryOverride;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** Tests which declarations may have {@code bulk}. */
@SuppressWarnings({"unused", "EffectivelyPrivate"}) // The factory reads the public methods by reflection.
class BulkCheckTest {

    /** Has a default retry, which must not replace the retry of the task. */
    private static final TaskDefaults DEFAULTS =
            new TaskDefaults(Duration.ofMinutes(10), null, new RetryOverride(5, null, null, null, null, null, null));

    @Retention(RetentionPolicy.RUNTIME)
    @HaTask(delivery = DURABLE, bulk = 100, retry = @Retry)
    @interface Bulk {}

    @Retention(RetentionPolicy.RUNTIME)
    @Transactional(noRollbackForClassName = "IllegalStateException")
    @interface Lenient {}

    /** Returns the only task of the class, with properties such as {@code bulk=0}. */
    private static TaskDefinition read(Class<?> bean, String... properties) {
        MapConfigurationPropertySource source = new MapConfigurationPropertySource();
        for (String property : properties) {
            String[] parts = property.split("=", -1);
            source.put("task." + parts[0], parts[1]);
        }
        TaskOverride override =
                new Binder(source).bind("task", TaskOverride.class).orElse(TaskOverride.NONE);
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text, DEFAULTS, role -> role, _ -> override, Balance.ROUND_ROBIN, Map.of());
        return List.copyOf(factory.definitions("search", bean, text -> text).values())
                .getFirst();
    }

    private static void assertRefused(Class<?> bean, String cause, String remedy, String... properties) {
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> read(bean, properties))
                .withMessageContainingAll("index(", "has bulk = ", cause)
                .satisfies(e -> assertThat(e.remedy()).contains(remedy));
    }

    static class Search {
        @Bulk
        @Transactional(rollbackFor = Exception.class)
        public void index(List<Long> ids) {}
    }

    static class Generic<T> {
        @Bulk
        public void index(List<T> items) {}
    }

    @Test
    void aVoidMethodWithOneListIsAccepted() {
        class Names extends Generic<String> {}

        assertThat(read(Search.class).stored().bulk()).isEqualTo(100);
        assertThat(read(Names.class).stored().bulk()).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100})
    void aPropertyOverridesTheSize(int bulk) {
        assertThat(read(Search.class, "bulk=" + bulk).stored().bulk()).isEqualTo(bulk);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 101})
    void aSizeOutsideTheRangeIsRefused(int bulk) {
        assertRefused(Search.class, "bulk = " + bulk, "between 0 and 100", "bulk=" + bulk);
    }

    static class NoParameter {
        @Bulk
        public void index() {}
    }

    static class TwoParameters {
        @Bulk
        public void index(List<Long> ids, String language) {}
    }

    static class OfSet {
        @Bulk
        public void index(Set<Long> ids) {}
    }

    static class OfArrayList {
        @Bulk
        @SuppressWarnings("NonApiType") // The declaration is refused.
        public void index(ArrayList<Long> ids) {}
    }

    static class OfRawList {
        @Bulk
        @SuppressWarnings("rawtypes")
        public void index(List ids) {}
    }

    static class WithResult {
        @Bulk
        public CompletableFuture<Void> index(List<Long> ids) {
            return new CompletableFuture<>();
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                NoParameter.class,
                TwoParameters.class,
                OfSet.class,
                OfArrayList.class,
                OfRawList.class,
                WithResult.class
            })
    void anotherSignatureIsRefused(Class<?> bean) {
        assertRefused(bean, "void m(List<T>)", "one List parameter");
    }

    @Test
    void aDirectTaskIsRefused() {
        class Direct {
            @HaTask(bulk = 10, retry = @Retry)
            public void index(List<Long> ids) {}
        }

        assertRefused(Direct.class, "is not durable", "delivery = DURABLE");
    }

    @Test
    void theTaskNeedsItsOwnRetryInTheAnnotationOrInAProperty() {
        class WithoutRetry {
            @HaTask(delivery = DURABLE, bulk = 10)
            public void index(List<Long> ids) {}
        }

        assertRefused(WithoutRetry.class, "no retry of its own", "ha.durable.retry does not count");
        assertThat(read(WithoutRetry.class, "retry.max-attempts=2").stored().bulk())
                .isEqualTo(10);
    }

    @Test
    void anAttributeForSingleTasksIsRefused() {
        class AtMostOnce {
            @HaTask(delivery = DURABLE, bulk = 10, onNodeLoss = NodeLoss.FAIL)
            public void index(List<Long> ids) {}
        }
        class Parent {
            @HaTask(delivery = DURABLE, bulk = 10, retry = @Retry, then = "close")
            public void index(List<Long> ids) {}
        }
        class Limited {
            @HaTask(delivery = DURABLE, bulk = 10, retry = @Retry, limit = @Limit(rate = "5/1s"))
            public void index(List<Long> ids) {}
        }

        assertRefused(AtMostOnce.class, "onNodeLoss = FAIL", "Remove onNodeLoss");
        assertRefused(Parent.class, "no single parent", "Remove then");
        assertRefused(Limited.class, "a limit", "Use slots");
    }

    @ParameterizedTest
    @CsvSource({"on-node-loss=fail, onNodeLoss = FAIL", "then=close, no single parent", "limit.name=erp, a limit"})
    void aPropertyForSingleTasksIsRefused(String property, String cause) {
        assertRefused(Search.class, cause, "ha.tasks.\"[search.index]\"", property);
    }

    @Test
    void aScheduleOrAKeyIsRefused() {
        class Hourly {
            @Bulk
            @Scheduled(cron = "0 0 * * * *")
            public void index() {}
        }
        class Keyed {
            @Bulk
            public void index(@TaskKey List<Long> ids) {}
        }

        assertRefused(Hourly.class, "@Scheduled", "Move @Scheduled");
        assertRefused(Keyed.class, "@TaskKey", "Remove @TaskKey");
    }

    static class LenientMethod {
        @Bulk
        @Transactional(noRollbackFor = IllegalStateException.class)
        public void index(List<Long> ids) {}
    }

    @Lenient
    static class LenientClass {
        @Bulk
        public void index(List<Long> ids) {}
    }

    interface LenientInterface {
        @Lenient
        void index(List<Long> ids);
    }

    static class Implementation implements LenientInterface {
        @Bulk
        @Override
        public void index(List<Long> ids) {}
    }

    @ParameterizedTest
    @ValueSource(classes = {LenientMethod.class, LenientClass.class, Implementation.class})
    void aTransactionThatCommitsAfterAnExceptionIsRefused(Class<?> bean) {
        assertRefused(bean, "noRollbackFor", "Catch the exception");
    }

    @Test
    void theTransactionOfTheMethodReplacesThatOfItsClass() {
        @Lenient
        class Strict {
            @Bulk
            @Transactional
            public void index(List<Long> ids) {}
        }

        assertThat(read(Strict.class).stored().bulk()).isEqualTo(100);
    }

    @Test
    void aTaskWithBulkIsNoFailureHandler() {
        List<TaskDefinition> tasks = List.of(read(Search.class));

        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> new TaskRegistry(tasks, Map.of(), "search.index"))
                .withMessageContaining("has the signature");
    }
}

package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.OffRole;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.context.event.EventListener;
import org.springframework.core.convert.converter.Converter;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.web.multipart.MultipartFile;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class TaskDefinitionFactoryTest {

    record Money(String currency, long cents) {}

    static class Desk {

        @HaTask(
                role = Role.MASTER,
                timeout = "${desk.timeout}",
                retry = @Retry(maxAttempts = 3, delay = "50ms", retryFor = IOException.class),
                offRole = OffRole.REJECT)
        public Money book(String id, List<Money> parts, Map<String, Optional<Money>> more) throws IOException {
            return parts.get(0);
        }

        @HaTask(name = "night")
        @Scheduled(fixedDelay = 1000)
        public void night() {}

        @HaTask
        public CompletableFuture<List<Money>> later() {
            return CompletableFuture.completedFuture(List.of());
        }

        public void plain() {}
    }

    private static final TaskDefinitionFactory FACTORY = new TaskDefinitionFactory(
            text -> text.replace("${desk.timeout}", "7s").replace("${desk.number}", "7"),
            Tasks.DEFAULTS,
            role -> role,
            any -> null,
            Balance.RANDOM,
            Map.of());

    private static Map<String, TaskDefinition> tasksOf(Class<?> type) {
        return byName(FACTORY.definitions("desk", type));
    }

    private static Map<String, TaskDefinition> byName(Map<Method, TaskDefinition> tasks) {
        return tasks.values().stream().collect(java.util.stream.Collectors.toMap(TaskDefinition::name, task -> task));
    }

    @Test
    void theAnnotationIsReadWithPlaceholders() {
        TaskDefinition book = tasksOf(Desk.class).get("desk.book");

        assertThat(book.placement().role()).isEqualTo(Role.MASTER);
        assertThat(book.direct().timeout()).isEqualTo(Duration.ofSeconds(7));
        assertThat(book.placement().offRole()).isEqualTo(OffRole.REJECT);
        assertThat(book.retry().maxAttempts()).isEqualTo(3);
        assertThat(book.retry().delay()).isEqualTo(Duration.ofMillis(50));
        assertThat(book.signature().async()).isFalse();
    }

    @Test
    void defaultsAreNoRetryAnyNodeAndTheTimeoutOfAllTasks() {
        TaskDefinition later = tasksOf(Desk.class).get("desk.later");

        assertThat(later.placement().role()).isEqualTo(Role.ANY);
        assertThat(later.retry().maxAttempts()).isEqualTo(1);
        assertThat(later.direct().timeout()).isEqualTo(Duration.ofMinutes(10));
        assertThat(later.signature().async()).isTrue();
        assertThat(later.signature().resultType().getTypeName())
                .contains("List<")
                .contains("Money");
    }

    @Test
    void onlyAnnotatedMethodsAreTasksAndTheirNameCanBeGiven() {
        assertThat(tasksOf(Desk.class)).containsOnlyKeys("desk.book", "night", "desk.later");
        assertThat(tasksOf(Desk.class).get("night").schedule().isDeclared()).isTrue();
        assertThat(TaskDefinitionFactory.hasTasks(Desk.class)).isTrue();
        assertThat(TaskDefinitionFactory.hasTasks(String.class)).isFalse();
    }

    @Test
    void configurationOverridesTheAnnotation() {
        TaskOverride override = new TaskOverride(
                Role.WORKER,
                null,
                Duration.ofSeconds(1),
                Duration.ofMillis(300),
                NodeLoss.FAIL,
                null,
                new TaskOverride.RetryOverride(5, null, null, null, null, null, null),
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text.replace("${desk.timeout}", "7s"),
                Tasks.DEFAULTS,
                role -> role,
                Map.of("desk.book", override)::get,
                Balance.RANDOM,
                Map.of());

        TaskDefinition book = byName(factory.definitions("desk", Desk.class)).get("desk.book");

        assertThat(book.placement().role()).isEqualTo(Role.WORKER);
        assertThat(book.direct().timeout()).isEqualTo(Duration.ofSeconds(1));
        assertThat(book.direct().slowAfter()).isEqualTo(Duration.ofMillis(300));
        assertThat(book.retry().onNodeLoss()).isEqualTo(NodeLoss.FAIL);
        assertThat(book.placement().offRole()).isEqualTo(OffRole.REJECT);
        assertThat(book.retry().maxAttempts()).isEqualTo(5);
        assertThat(book.retry().delay()).isEqualTo(Duration.ofMillis(50));
    }

    static class Retries {

        @HaTask(name = "none")
        public void none() {}

        @HaTask(name = "written", retry = @Retry(retryFor = IOException.class, delay = "1s"))
        public void written() {}

        @HaTask(name = "once", retry = @Retry(maxAttempts = 1))
        public void once() {}
    }

    @ParameterizedTest
    @CsvSource({"none, , , 1", "written, , , 3", "none, , PT1S, 3", "once, , PT1S, 1", "written, 1, , 1", "none, 5, , 5"
    })
    void aRetryWithoutANumberMeansThreeAttempts(String task, Integer maxAttempts, Duration delay, int expected) {
        TaskOverride override = new Binder(new MapConfigurationPropertySource(Map.of(
                        "task.retry.max-attempts", Objects.toString(maxAttempts, ""),
                        "task.retry.delay", Objects.toString(delay, ""))))
                .bindOrCreate("task", TaskOverride.class);
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, role -> role, Map.of(task, override)::get, Balance.RANDOM, Map.of());

        assertThat(byName(factory.definitions("retries", Retries.class))
                        .get(task)
                        .retry()
                        .maxAttempts())
                .isEqualTo(expected);
    }

    static class DefaultRetries {

        @HaTask(name = "direct")
        public void direct() {}

        @HaTask(name = "durable", delivery = Delivery.DURABLE)
        public void durable() {}

        @HaTask(name = "configured", delivery = Delivery.DURABLE)
        public void configured() {}

        @HaTask(name = "written", delivery = Delivery.DURABLE, retry = @Retry)
        public void written() {}

        @HaTask(name = "once", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
        public void once() {}

        @HaTask(name = "atMostOnce", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void atMostOnce() {}
    }

    @ParameterizedTest
    @CsvSource({"direct, 1, ", "durable, 7, PT5S", "configured, 7, PT9S", "written, 3, ", "once, 1, ", "atMostOnce, 1, "
    })
    void theDefaultRetryTakesThePlaceOfAMissingAnnotation(String task, int maxAttempts, Duration delay) {
        Binder properties = new Binder(new MapConfigurationPropertySource(
                Map.of("all.max-attempts", "7", "all.delay", "5s", "task.retry.delay", "9s")));
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text,
                new TaskDefaults(
                        Duration.ofMinutes(1),
                        Duration.ofSeconds(1),
                        properties.bindOrCreate("all", TaskOverride.RetryOverride.class)),
                role -> role,
                Map.of("configured", properties.bindOrCreate("task", TaskOverride.class))::get,
                Balance.RANDOM,
                Map.of());

        RetrySettings retry = byName(factory.definitions("retries", DefaultRetries.class))
                .get(task)
                .retry();

        assertThat(retry.maxAttempts()).isEqualTo(maxAttempts);
        assertThat(retry.delay()).isEqualTo(delay);
    }

    @HaTask(role = Role.MASTER)
    static class WholeType implements InitializingBean, AutoCloseable {

        public int one() {
            return 1;
        }

        @HaTask(role = Role.WORKER)
        public int two() {
            return 2;
        }

        @Override
        public void afterPropertiesSet() {}

        @Override
        public void close() {}

        @Override
        public String toString() {
            return "no task";
        }

        void internal() {}
    }

    static class Night {

        @HaTask(timeout = "3h")
        public void report() {}

        @HaTask
        public void other() {}
    }

    @Test
    void aLongTimeoutAloneDeclaresALongTask() {
        TaskDefinition report = tasksOf(Night.class).get("desk.report");

        assertThat(report.direct().timeout()).hasHours(3);
        assertThat(report.direct().slowAfter()).hasMinutes(90);
        assertThat(report.stored().timeout()).hasHours(3);
    }

    @Test
    void theDefaultLimitsApplyOnlyToDirectCalls() {
        TaskDefinition other = tasksOf(Night.class).get("desk.other");

        assertThat(other.direct().timeout()).hasMinutes(10);
        assertThat(other.direct().slowAfter()).hasSeconds(1);
        assertThat(other.stored().timeout()).isEqualTo(TaskDefinition.NO_LIMIT);
        assertThat(other.stored().slowAfter()).isEqualTo(TaskDefinition.NO_LIMIT);
    }

    @Test
    void anAnnotationOnATypeCoversItsPublicMethodsExceptContainerCallbacks() {
        Map<String, TaskDefinition> tasks = tasksOf(WholeType.class);

        assertThat(tasks).containsOnlyKeys("desk.one", "desk.two");
        assertThat(tasks.get("desk.one").placement().role()).isEqualTo(Role.MASTER);
        assertThat(tasks.get("desk.two").placement().role()).isEqualTo(Role.WORKER);
    }

    abstract static class CrudService<T> {
        public void save(T value) {}

        public T find(String id) {
            return null;
        }

        public Stream<T> all() {
            return Stream.empty();
        }
    }

    interface Named {
        default String label() {
            return "";
        }
    }

    /** Is public, so that the compiler adds a bridge for each public method of the base class. */
    @HaTask
    public static class MoneyService extends CrudService<Money> implements Named {
        @Override
        public void save(Money value) {}
    }

    static class AuditedMoneyService extends MoneyService {
        public void audit() {}
    }

    @Test
    void onAClassTheAnnotationLeavesOutTheMethodsOfItsBaseClass() {
        assertThat(tasksOf(MoneyService.class)).containsOnlyKeys("desk.save");
        assertThat(tasksOf(AuditedMoneyService.class)).containsOnlyKeys("desk.save", "desk.audit");
    }

    /** Resembles a Spring Data repository. Only methods that the application declares or annotates are tasks. */
    @HaTask
    interface Desks extends Converter<Object, Object> {
        int countByCity(String city);
    }

    @Test
    void methodsDeclaredBySpringAreNotTasksOfAnAnnotatedInterface() {
        assertThat(tasksOf(Desks.class)).containsOnlyKeys("desk.countByCity");
    }

    interface Pricing<T> {
        @HaTask
        T price(T value);

        void other();
    }

    @HaTask(name = "svc")
    interface Service {
        int serve(int value);
    }

    static class Implementation implements Pricing<Money>, Service {
        @Override
        public Money price(Money value) {
            return value;
        }

        @Override
        public void other() {}

        @Override
        public int serve(int value) {
            return value;
        }

        public void own() {}
    }

    @Test
    void annotationsOfInterfacesHoldForTheirImplementations() {
        Map<String, TaskDefinition> tasks = tasksOf(Implementation.class);

        assertThat(tasks).containsOnlyKeys("desk.price", "svc.serve");
        assertThat(tasks.get("desk.price").signature().parameterTypes()).containsExactly(Money.class);
    }

    /** Types that can only be validated by their values, at the time of a call. */
    static class AnyTypes {
        @HaTask
        public <T> T all(Object any, Collection<?> wildcard, Map<String, List<Object>> nested, T open) {
            return open;
        }
    }

    @Test
    void openDeclaredTypesAreAllowed() {
        assertThat(FACTORY.definitions("desk", AnyTypes.class)).hasSize(1);
    }

    static class StreamType {
        @HaTask
        public Stream<String> task() {
            return Stream.of();
        }
    }

    static class InputType {
        @HaTask
        public void task(InputStream in) {}
    }

    static class FileType {
        @HaTask
        public void task(MultipartFile file) {}
    }

    static class RequestType {
        @HaTask
        public void task(HttpServletRequest request) {}
    }

    static class LambdaType {
        @HaTask
        public void task(Runnable code) {}
    }

    static class FutureType {
        @HaTask
        public Future<String> task() {
            return new CompletableFuture<>();
        }
    }

    record Upload(String name, InputStream content) {}

    static class Folder {
        private Map<String, List<Upload>> uploads = Map.of();
    }

    static class DeepType {
        @HaTask
        public void task(Folder folder) {}
    }

    @Component
    static class Prices {}

    static class Holder {
        private Optional<Prices> prices = Optional.empty();
    }

    static class BeanType {
        @HaTask
        public CompletableFuture<Holder> task() {
            return new CompletableFuture<>();
        }
    }

    static Stream<Arguments> typesThatStayBehind() {
        return Stream.of(
                Arguments.of(StreamType.class, "result is a java.util.stream.Stream"),
                Arguments.of(InputType.class, "in is a java.io.InputStream"),
                Arguments.of(FileType.class, "file is a org.springframework.web.multipart.MultipartFile"),
                Arguments.of(RequestType.class, "request is a jakarta.servlet.http.HttpServletRequest"),
                Arguments.of(LambdaType.class, "code is a java.lang.Runnable, which is a function"),
                Arguments.of(FutureType.class, "returns java.util.concurrent.Future"),
                Arguments.of(DeepType.class, "folder.uploads[1][].content is a java.io.InputStream"),
                Arguments.of(
                        BeanType.class, "result.prices[] is a " + Prices.class.getName() + ", which is a Spring bean"));
    }

    @ParameterizedTest
    @MethodSource("typesThatStayBehind")
    void nonSerializableTypesAreRejectedWithMethodPathAndRemedy(Class<?> type, String problem) {
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> FACTORY.definitions("desk", type))
                .satisfies(error -> {
                    assertThat(error.problem())
                            .contains(type.getSimpleName())
                            .contains("bean 'desk'")
                            .contains(problem);
                    assertThat(error.remedy()).containsAnyOf("transient", "Return the value itself");
                });
    }

    static class FinalMethod {
        @HaTask
        public final void task() {}
    }

    static class PrivateMethod {
        @HaTask
        private void task() {}
    }

    static final class FinalClass {
        @HaTask
        public void task() {}
    }

    static class DurableListenerWithResult {
        @HaTask(delivery = Delivery.DURABLE)
        @EventListener(String.class)
        public CompletableFuture<String> task() {
            return new CompletableFuture<>();
        }
    }

    static class BadTimeout {
        @HaTask(timeout = "soon")
        public void task() {}
    }

    static class TimeoutWithoutUnit {
        @HaTask(timeout = "30")
        public void task() {}
    }

    static class SlowAfterWithoutUnit {
        @HaTask(slowAfter = "${desk.number}")
        public void task() {}
    }

    static class RetentionWithoutUnit {
        @HaTask(delivery = Delivery.DURABLE, retention = "+030")
        public void task() {}
    }

    static class DelayWithoutUnit {
        @HaTask(retry = @Retry(delay = "30"))
        public void task() {}
    }

    static class MaxDelayWithoutUnit {
        @HaTask(retry = @Retry(delay = "0", maxDelay = "${desk.number}"))
        public void task() {}
    }

    static class PeriodWithoutUnit {
        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(rate = "100/+60"))
        public void task() {}
    }

    static class ZeroTimeout {
        @HaTask(timeout = "0")
        public void task() {}
    }

    static class EndlessTimeout {
        @HaTask(timeout = "200000d")
        public void task() {}
    }

    static class DurableWithValue {
        @HaTask(delivery = Delivery.DURABLE)
        public String task() {
            return "";
        }
    }

    static class BadRetry {
        @HaTask(retry = @Retry(maxAttempts = 0))
        public void task() {}
    }

    @ParameterizedTest
    @MethodSource
    void anInvalidTaskIsRejectedWithBeanAndRemedy(Class<?> type, String problem, String cure) {
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> FACTORY.definitions("desk", type))
                .satisfies(error -> {
                    assertThat(error.problem())
                            .contains(type.getSimpleName() + ".task")
                            .contains("bean 'desk'")
                            .contains(problem);
                    assertThat(error.remedy()).contains(cure);
                });
    }

    static Stream<Arguments> anInvalidTaskIsRejectedWithBeanAndRemedy() {
        return Stream.of(
                Arguments.of(FinalMethod.class, "is final", "public, and neither static nor final"),
                Arguments.of(PrivateMethod.class, "is private", "Make the method public"),
                Arguments.of(FinalClass.class, "its class is final", "Remove 'final'"),
                Arguments.of(BadTimeout.class, "timeout = 'soon'", "Use a value such as 500ms"),
                Arguments.of(TimeoutWithoutUnit.class, "timeout = 30.", "with a unit, such as 30ms, 30s"),
                Arguments.of(SlowAfterWithoutUnit.class, "slow-after = 7.", "with a unit"),
                Arguments.of(RetentionWithoutUnit.class, "retention = +030.", "with a unit"),
                Arguments.of(DelayWithoutUnit.class, "retry.delay = 30.", "with a unit, such as 30ms, 30s"),
                Arguments.of(MaxDelayWithoutUnit.class, "retry.max-delay = 7.", "with a unit, such as 7ms, 7s"),
                Arguments.of(PeriodWithoutUnit.class, "100/+60", "with a unit, such as 60ms, 60s"),
                Arguments.of(ZeroTimeout.class, "timeout = 0s", "more than zero"),
                Arguments.of(EndlessTimeout.class, "timeout = 200000d", "less than 290 years"),
                Arguments.of(DurableWithValue.class, "returns java.lang.String", "void or a CompletableFuture"),
                Arguments.of(BadRetry.class, "retry.max-attempts = 0", "at least 1"),
                Arguments.of(FluxOfValues.class, "reactor.core.publisher.Flux, but a stream", "flux.collectList()"),
                Arguments.of(ScheduledPublisher.class, "would not subscribe", "Mono"),
                Arguments.of(DurableMono.class, "returns reactor.core.publisher.Mono", "CompletableFuture"),
                Arguments.of(DurableListenerWithResult.class, "durable event listener", "ApplicationEventPublisher"));
    }

    static class FluxOfValues {
        @HaTask
        public Flux<String> task() {
            return Flux.just("a", "b");
        }
    }

    static class ScheduledPublisher {
        @HaTask
        @Scheduled(fixedDelay = 1000)
        public Flow.Publisher<Void> task() {
            return subscriber -> {};
        }
    }

    static class DurableMono {
        @HaTask(delivery = Delivery.DURABLE)
        public Mono<String> task() {
            return Mono.empty();
        }
    }

    static class Reactive {
        @HaTask
        public Mono<List<Money>> values() {
            return Mono.empty();
        }

        @HaTask
        public Mono<Void> nothing() {
            return Mono.empty();
        }
    }

    @Test
    void theValueOfAMonoIsTheResult() {
        TaskDefinition values = tasksOf(Reactive.class).get("desk.values");

        assertThat(values.signature().isReactive()).isTrue();
        assertThat(values.signature().async()).isTrue();
        assertThat(values.signature().resultType().getTypeName())
                .isEqualTo("java.util.List<" + Money.class.getName() + ">");
        assertThat(tasksOf(Reactive.class).get("desk.nothing").signature().resultType())
                .isEqualTo(Void.class);
        assertThat(tasksOf(Desk.class).get("desk.later").signature().isReactive())
                .isFalse();
    }

    enum Colour {
        RED
    }

    interface Shop {
        @HaTask(balance = Balance.CONSISTENT_HASH)
        void inInterface(int amount, @TaskKey String customer);
    }

    static class Keys implements Shop {

        @Override
        public void inInterface(int amount, String customer) {}

        @HaTask
        public void byDefault(@TaskKey long id) {}

        @HaTask(balance = Balance.LOCAL_FIRST)
        public void without(String text) {}
    }

    @Test
    void theBalanceComesFromTheAnnotationOrTheDefaultAndAnInterfaceMayDeclareTheKey() {
        Map<String, TaskDefinition> tasks = tasksOf(Keys.class);

        assertThat(tasks.get("desk.inInterface").placement().balance())
                .isEqualTo(new BalanceSettings(Balance.CONSISTENT_HASH, 1));
        assertThat(tasks.get("desk.byDefault").placement().balance()).isEqualTo(new BalanceSettings(Balance.RANDOM, 0));
        assertThat(tasks.get("desk.without").placement().balance())
                .isEqualTo(new BalanceSettings(Balance.LOCAL_FIRST, BalanceSettings.NO_KEY));
        assertThat(tasks.get("desk.without").placement().balance().key(new Object[] {"x"}))
                .isNull();
    }

    @Test
    void configurationWinsOverTheAnnotationsBalance() {
        TaskOverride weighted = new TaskOverride(
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                Balance.WEIGHTED,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text,
                Tasks.DEFAULTS,
                role -> role,
                Map.of("desk.without", weighted)::get,
                Balance.RANDOM,
                Map.of());

        assertThat(byName(factory.definitions("desk", Keys.class))
                        .get("desk.without")
                        .placement()
                        .balance()
                        .strategy())
                .isEqualTo(Balance.WEIGHTED);
    }

    @Test
    void theTextOfAKeyDoesNotDependOnTheJavaVersion() {
        BalanceSettings first = new BalanceSettings(Balance.CONSISTENT_HASH, 0);

        assertThat(Stream.of(
                                "a",
                                42,
                                42L,
                                'c',
                                true,
                                Colour.RED,
                                2e23,
                                1.5f,
                                new java.math.BigDecimal("1.50"),
                                java.util.UUID.fromString("00000000-0000-0001-0000-000000000002"),
                                java.time.LocalDate.of(2024, 2, 29))
                        .map(argument -> first.key(new Object[] {argument})))
                .containsExactly(
                        "a",
                        "42",
                        "42",
                        "c",
                        "true",
                        "RED",
                        "0x1.52d02c7e14af6p77",
                        "0x1.8p0",
                        "1.50",
                        "00000000-0000-0001-0000-000000000002",
                        "2024-02-29");
        assertThat(first.key(new Object[] {null})).isEmpty();
    }

    static class WithoutKey {
        @HaTask(balance = Balance.CONSISTENT_HASH)
        public void task(String text) {}
    }

    static class MasterWithoutKey {
        @HaTask(role = Role.MASTER)
        public void task() {}
    }

    static class AnyWithoutKey {
        @HaTask
        public void task() {}
    }

    static class RecordKey {
        @HaTask
        public void task(@TaskKey Money money) {}
    }

    static class TwoKeys {
        @HaTask
        public void task(@TaskKey String one, @TaskKey String two) {}
    }

    @Test
    void aConsistentHashWithoutAUsableKeyFailsStartup() {
        assertRefused(WithoutKey.class, "has no key parameter", "@TaskKey");
        assertRefused(RecordKey.class, "Money", "as a separate parameter");
        assertRefused(TwoKeys.class, "two parameters", "Annotate only one");
    }

    static class BalancedDurable {
        @HaTask(delivery = Delivery.DURABLE, balance = Balance.WEIGHTED)
        public void task() {}
    }

    static class Durable {
        @HaTask(delivery = Delivery.DURABLE)
        public void task(String customer) {}
    }

    @Test
    void aBalanceOnADurableTaskFailsStartup() {
        assertRefused(BalancedDurable.class, "balance = WEIGHTED", "ha.tasks.\"[desk.task]\".balance");
    }

    @Test
    void aDefaultThatNeedsAKeyLeavesDurableTasksAlone() {
        TaskDefinitionFactory hashing = new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, role -> role, any -> null, Balance.CONSISTENT_HASH, Map.of());

        assertThat(hashing.definitions("desk", Durable.class)).hasSize(1);
    }

    @Test
    void aDefaultThatNeedsAKeyLeavesTasksForTheMasterAlone() {
        TaskDefinitionFactory hashing = new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, role -> role, any -> null, Balance.CONSISTENT_HASH, Map.of());

        assertThat(hashing.definitions("desk", MasterWithoutKey.class)).hasSize(1);
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> hashing.definitions("desk", AnyWithoutKey.class))
                .satisfies(e -> assertThat(e.remedy()).contains("ha.dispatch.balance"));
    }

    static class OfWorkers {
        @HaTask(group = "imports")
        public void task() {}
    }

    static class KeyOfUnknownGroup {
        @HaTask(role = Role.MASTER, group = "orders")
        public void task(@TaskKey String order) {}
    }

    static class WithoutTaskKey {
        @HaTask(role = Role.MASTER, group = "accounts")
        public void task(String account) {}
    }

    static class DurableWithTaskKey {
        @HaTask(role = Role.MASTER, group = "accounts", delivery = Delivery.DURABLE)
        public void task(@TaskKey String account) {}
    }

    static class Keyed {
        @HaTask(role = Role.MASTER, group = "accounts")
        public void task(String text, @TaskKey String account) {}
    }

    @Test
    void aTaskOfAGroupNeedsTheMasterRoleAndAKeyIfTheGroupHasPartitions() {
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, role -> role, any -> null, Balance.ROUND_ROBIN, Map.of("accounts", 64));

        assertThat(factory.definitions("desk", Keyed.class).values())
                .singleElement()
                .satisfies(task -> {
                    assertThat(task.placement().group()).isEqualTo("accounts");
                    assertThat(task.placement().balance().key(new Object[] {"a", "b"}))
                            .isEqualTo("b");
                });
        assertRefused(factory, OfWorkers.class, "the role ANY", "role = MASTER");
        assertRefused(factory, KeyOfUnknownGroup.class, "is not set", "ha.groups.orders.partitions=64");
        assertRefused(factory, WithoutTaskKey.class, "64 partitions", "@TaskKey");
        assertRefused(factory, DurableWithTaskKey.class, "durable or scheduled", "delivery = DIRECT");
    }

    @Test
    void withAnAppointedMasterTheGroupOfATaskIsIgnored() {
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, role -> role, any -> null, Balance.ROUND_ROBIN, null);

        assertThat(factory.definitions("desk", Keyed.class).values())
                .extracting(task -> task.placement().group())
                .containsExactly("");
    }

    @Test
    void aTaskForAllNodesIsOnlyADirectVoidCall() {
        class WithResult {
            @HaTask(role = Role.ALL)
            public int run() {
                return 0;
            }
        }
        class Durable {
            @HaTask(role = Role.ALL, delivery = Delivery.DURABLE)
            public void run() {}
        }
        class WithSchedule {
            @HaTask(role = Role.ALL)
            @Scheduled(fixedRate = 5000)
            public void run() {}
        }
        class WithGroup {
            @HaTask(role = Role.ALL, group = "g")
            public void run() {}
        }
        class Balanced {
            @HaTask(role = Role.ALL, balance = Balance.RANDOM)
            public void run() {}
        }
        class Skipping {
            @HaTask(role = Role.ALL, offRole = OffRole.SKIP)
            public void run() {}
        }
        class Limited {
            @HaTask(role = Role.ALL, limit = @Limit(concurrency = 1))
            public void run() {}
        }
        class Urgent {
            @HaTask(role = Role.ALL, priority = 1)
            public void run() {}
        }

        assertRefused(WithResult.class, "role ALL", "Return void");
        assertRefused(Durable.class, "role ALL", "direct task");
        assertRefused(WithSchedule.class, "role ALL", "Remove @HaTask");
        assertRefused(WithGroup.class, "role ALL", "Remove the group");
        assertRefused(Balanced.class, "role ALL", "Remove balance");
        assertRefused(Skipping.class, "role ALL", "Remove offRole");
        assertRefused(Limited.class, "role ALL", "Remove the limit");
        assertRefused(Urgent.class, "role ALL", "the priority");
    }

    @Test
    void directCallsShareAnOrderOnlyWithDirectCallsToTheSameMaster() {
        class Mixed {
            @HaTask(role = Role.MASTER, limit = @Limit(name = "account", ordered = true))
            public void direct(@TaskKey String account) {}

            @HaTask(delivery = Delivery.DURABLE, limit = @Limit(name = "account", ordered = true))
            public void stored(@TaskKey String account) {}
        }

        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> DeclaredLimits.of(tasksOf(Mixed.class).values(), Map.of()))
                .withMessageContaining("cannot share the order");
    }

    @Test
    void aSkippedCallCannotInventAResult() {
        class Counting {
            @HaTask(role = Role.MASTER, offRole = OffRole.SKIP)
            public int run() {
                return 1;
            }
        }
        class Later {
            @HaTask(role = Role.MASTER, offRole = OffRole.SKIP)
            public CompletableFuture<String> run() {
                return new CompletableFuture<>();
            }
        }

        assertRefused(Counting.class, "has no int to return", "Optional");
        assertRefused(Later.class, "has no java.lang.String to return", "REJECT");
    }

    private static void assertRefused(Class<?> type, String problem, String cure) {
        assertRefused(FACTORY, type, problem, cure);
    }

    private static void assertRefused(TaskDefinitionFactory factory, Class<?> type, String problem, String cure) {
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> factory.definitions("desk", type))
                .satisfies(e -> {
                    assertThat(e.problem()).contains(problem);
                    assertThat(e.remedy()).contains(cure);
                });
    }

    static class Bank {

        @HaTask(role = Role.MASTER, group = "accounts")
        public void book(@TaskKey String account) {}
    }

    @Test
    void configurationGivesTheTasksOfAGroupBackToTheClustersMaster() {
        TaskOverride withoutGroup = new TaskOverride(
                null, "", null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text,
                Tasks.DEFAULTS,
                role -> role,
                Map.of("bank.book", withoutGroup)::get,
                Balance.ROUND_ROBIN,
                Map.of("accounts", 64));

        assertThat(factory.definitions("bank", Bank.class).values())
                .extracting(task -> task.placement().group())
                .containsExactly("");
    }
}

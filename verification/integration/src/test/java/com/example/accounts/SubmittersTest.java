package com.example.accounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.integration.Slf4jThreadLocalAccessor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTasks;
import org.hatask.TaskSubmission;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Tests whose user and tenant a task gets if several callers take part in its submission. */
@HaClusterTest(nodes = 1, classes = SubmittersTest.Application.class)
@Timeout(120)
@TasksInH2
class SubmittersTest {

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final BlockingQueue<String> SEEN = new LinkedBlockingQueue<>();
    private static final String ANONYMOUS = "anonymousUser";
    private static final String TENANT_DIFFERS = "'submitters.tenant' differs from that of the earlier task";

    /** Equal by its id, like many entities. */
    record Payment(int id, int cents) {

        @Override
        public boolean equals(Object other) {
            return other instanceof Payment payment && payment.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    /** Has no {@code equals}. */
    static class Folder {

        final String name;
        final List<Object> content = new ArrayList<>();

        Folder(String name, Object... content) {
            this.name = name;
            this.content.addAll(List.of(content));
        }

        static Folder withCycle(String name) {
            Folder folder = new Folder(name);
            folder.content.add(new Folder("child", folder));
            return folder;
        }
    }

    static class Desk {

        @HaTask(name = "file", delivery = Delivery.DURABLE)
        public void file(List<?> items) {}

        @HaTask(name = "statement", delivery = Delivery.DURABLE)
        public CompletableFuture<String> statement() {
            return CompletableFuture.completedFuture(caller());
        }

        @HaTask
        public Mono<String> balance() {
            return Mono.just(caller());
        }

        @HaTask(name = "pay", delivery = Delivery.DURABLE)
        public CompletableFuture<Void> pay(Set<Payment> payments) {
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(name = "fail", delivery = Delivery.DURABLE, onFailure = "handler")
        public void fail() {
            throw new IllegalStateException("expected");
        }

        @HaTask(name = "handler", delivery = Delivery.DURABLE)
        public void handler(FailedTask failed) {
            SEEN.add("handler " + caller());
        }

        @HaTask(name = "then", delivery = Delivery.DURABLE)
        public void then() {
            SEEN.add("then " + caller());
        }

        private static String caller() {
            Authentication user = SecurityContextHolder.getContext().getAuthentication();
            return (user == null ? null : user.getName()) + "@" + TENANT.get();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @AutoConfigurationPackage
    @Import(Desk.class)
    static class Application {}

    enum Write {
        AT_ONCE,
        IN_TRANSACTION,
        /** The store cannot join a read-only transaction. */
        AFTER_COMMIT
    }

    private final HaTasks tasks;
    private final Desk desk;
    private final DataSource dataSource;
    private final String key = UUID.randomUUID().toString();

    SubmittersTest(HaTestCluster cluster) {
        tasks = cluster.node("n1").bean(HaTasks.class);
        desk = cluster.node("n1").bean(Desk.class);
        dataSource = cluster.node("n1").bean(DataSource.class);
    }

    @BeforeAll
    static void registerValues() {
        ContextRegistry.getInstance()
                .registerThreadLocalAccessor("submitters.tenant", TENANT)
                .registerThreadLocalAccessor(new Slf4jThreadLocalAccessor());
    }

    @AfterAll
    static void removeValues() {
        ContextRegistry.getInstance().removeThreadLocalAccessor("submitters.tenant");
        ContextRegistry.getInstance().removeThreadLocalAccessor(Slf4jThreadLocalAccessor.KEY);
    }

    @AfterEach
    void clear() {
        become(null, null);
        MDC.clear();
    }

    private static void become(String user, String tenant) {
        TENANT.set(tenant);
        SecurityContextHolder.clearContext();
        if (user != null) {
            var roles = AuthorityUtils.createAuthorityList("ROLE_ANY");
            SecurityContextHolder.getContext()
                    .setAuthentication(
                            user.equals(ANONYMOUS)
                                    ? new AnonymousAuthenticationToken("key", user, roles)
                                    : UsernamePasswordAuthenticationToken.authenticated(user, null, roles));
        }
    }

    private TaskSubmission statement(String user, String tenant) {
        become(user, tenant);
        return tasks.prepare("statement");
    }

    private TaskSubmission pay(String user, Payment... payments) {
        become(user, null);
        return tasks.prepare("pay", new LinkedHashSet<>(List.of(payments))).idempotencyKey(key);
    }

    private String resultOf(DurableTask task) {
        return tasks.result(task.id(), String.class).join();
    }

    private static <T> T onAnotherThread(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, action -> new Thread(action).start())
                .join();
    }

    private void run(Write write, Runnable work) {
        if (write == Write.AT_ONCE) {
            work.run();
            return;
        }
        TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        transaction.setReadOnly(write == Write.AFTER_COMMIT);
        transaction.executeWithoutResult(status -> work.run());
    }

    private static void assertRefused(ThrowingCallable submission, String message) {
        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(submission)
                .withMessageContaining(message)
                .withMessageNotContaining("alice");
    }

    @ParameterizedTest
    @EnumSource
    void eachTaskOfAListKeepsTheUserAndTheTenantOfItsPreparation(Write write) {
        List<TaskSubmission> prepared =
                List.of(statement("alice", "ash"), statement("bob", "birch"), statement("carol", "cedar"));
        List<DurableTask> stored = new ArrayList<>();

        run(write, () -> stored.addAll(tasks.submitAll(prepared)));
        stored.addAll(tasks.submitAll(prepared.subList(0, 1)));

        assertThat(stored).map(this::resultOf).containsExactly("alice@ash", "bob@birch", "carol@cedar", "alice@ash");
    }

    @Test
    void childrenAndTheirHandlersKeepThePreparedContextAndTheThenTaskHasThatOfTheBatch() throws InterruptedException {
        TaskSubmission child = statement("alice", "ash");
        become("bob", "birch");
        TaskSubmission failing = tasks.prepare("fail");
        become("carol", "cedar");
        List<DurableTask> children = new ArrayList<>();

        tasks.batch("then", () -> {
            assertRefused(child::submit, "when the task was prepared");
            children.addAll(tasks.submitAll(List.of(child, failing)));
        });

        assertThat(List.of(SEEN.take(), SEEN.take())).containsOnly("handler bob@birch", "then carol@cedar");
        assertThat(resultOf(children.get(0))).isEqualTo("alice@ash");
    }

    @Test
    void aTaskHasTheUserAndTheTenantThatTheLambdaSetsForItsCall() {
        TaskSubmission prepared = tasks.prepare(() -> {
            become("alice", "ash");
            assertThat(desk.statement()).isDone();
            become("admin", "office");
        });

        assertRefused(prepared::submit, "when the task was prepared");
        assertThat(tasks.submitAll(List.of(prepared))).map(this::resultOf).containsExactly("alice@ash");
    }

    @Test
    void theSubmitterAddsWhatIsMissing() {
        List<TaskSubmission> prepared = onAnotherThread(
                () -> List.of(statement(null, null), statement(ANONYMOUS, "ash"), statement("alice", null)));
        become("alice", "ash");

        assertThat(tasks.submitAll(prepared)).map(this::resultOf).containsOnly("alice@ash");
        assertThat(prepared).map(TaskSubmission::submit).map(this::resultOf).containsOnly("alice@ash");
    }

    @Test
    void aSingleSubmissionWithAnotherUserOrValueIsRefused() {
        MDC.put("request", "1");
        TaskSubmission prepared = statement("alice", "ash").idempotencyKey(key);

        become("alice", "birch");
        assertRefused(prepared::submit, "'submitters.tenant'");
        become("bob", "ash");
        assertRefused(prepared::submit, "the user");
        assertThat(tasks.find("statement", key)).isEmpty();

        become(ANONYMOUS, null);
        MDC.put("request", "2");
        assertThat(resultOf(prepared.submit())).isEqualTo("alice@ash");
    }

    @Test
    void aListThatIsSubmittedAgainForAnotherTenantIsRefused() {
        List<TaskSubmission> prepared = List.of(statement("admin", "office"));
        become("admin", "ash");
        tasks.submitAll(prepared);

        MDC.put("request", "repeated");
        assertThat(tasks.submitAll(prepared)).map(this::resultOf).containsExactly("admin@office");
        become("admin", "birch");
        assertRefused(() -> tasks.submitAll(prepared), "'submitters.tenant'");
    }

    @Test
    void aMonoHasTheTenantOfItsCallUnlessItsSubscriberHasAContext() {
        become("alice", "ash");
        Mono<String> balance = desk.balance();

        become(null, null);
        assertThat(balance.block()).isEqualTo("alice@ash");
        assertThat(TENANT.get()).isNull();

        Authentication bob = UsernamePasswordAuthenticationToken.authenticated("bob", null, List.of());
        assertThat(balance.contextWrite(ReactiveSecurityContextHolder.withAuthentication(bob))
                        .block())
                .isEqualTo("bob@null");

        become(null, "birch");
        assertThat(balance.block()).isEqualTo("alice@birch");
    }

    @Test
    void theDefaultTenantOfAPoolThreadDoesNotReplaceThatOfTheSubmitter() {
        List<TaskSubmission> prepared = onAnotherThread(() -> List.of(statement(null, "public")));

        become(null, "ash");
        assertRefused(() -> tasks.submitAll(prepared), "'submitters.tenant'");
        become(null, null);
        assertThat(tasks.submitAll(prepared)).map(this::resultOf).containsExactly("null@public");
    }

    @ParameterizedTest
    @EnumSource
    void theKeyOfAnotherUserIsRefusedBeforeAnythingIsWritten(Write write) {
        assertThat(resultOf(statement("alice", null).idempotencyKey(key).submit()))
                .isEqualTo("alice@null");
        TaskSubmission duplicate = statement("bob", null).idempotencyKey(key);
        TaskSubmission other = statement("bob", null).idempotencyKey(key + "/other");
        TaskSubmission replacing =
                statement("bob", null).idempotencyKey(key + "/replacing").replaceWaiting();
        List<DurableTask> stored = new ArrayList<>();

        run(write, () -> {
            assertRefused(duplicate::submit, "sharedIdempotencyKey");
            assertRefused(() -> tasks.submitAll(List.of(other, duplicate)), "another user");
            assertRefused(() -> tasks.submitAll(List.of(replacing, duplicate)), "another user");
            stored.add(statement("carol", null).idempotencyKey(key + "/other").submit());
        });

        assertThat(resultOf(stored.get(0))).isEqualTo("carol@null");
        assertThat(tasks.find("statement", key + "/replacing")).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void twoUsersOfOneKeyAreRefusedInOneListAndInOneTransaction(Write write) {
        TaskSubmission first = statement("alice", null).idempotencyKey(key);
        TaskSubmission replacing = statement("alice", null).idempotencyKey(key).replaceWaiting();
        TaskSubmission second = statement("bob", null).idempotencyKey(key);

        run(write, () -> {
            assertRefused(() -> tasks.submitAll(List.of(first, second)), "another user");
            assertRefused(() -> tasks.submitAll(List.of(replacing, second)), "another user");
            second.submit();
            assertRefused(() -> tasks.submitAll(List.of(first)), "another user");
        });

        assertThat(resultOf(tasks.find("statement", key).orElseThrow())).isEqualTo("bob@null");
    }

    @Test
    void aKeyThatAnotherUserTakesBeforeTheCommitIsRefusedAfterIt() {
        assertRefused(
                () -> run(Write.AFTER_COMMIT, () -> {
                    statement("bob", null).idempotencyKey(key).submit();
                    onAnotherThread(
                            () -> statement("alice", null).idempotencyKey(key).submit());
                }),
                "another user");
    }

    @ParameterizedTest
    @EnumSource
    void theSameUserNoUserAndASharedKeyGetTheFirstTask(Write write) {
        String first = statement("alice", null).idempotencyKey(key).submit().id();

        run(
                write,
                () -> assertThat(List.of(
                                statement("alice", null).idempotencyKey(key).submit(),
                                statement(null, null).idempotencyKey(key).submit(),
                                statement(ANONYMOUS, null).idempotencyKey(key).submit(),
                                statement("bob", null).sharedIdempotencyKey(key).submit()))
                        .map(DurableTask::id)
                        .containsOnly(first));
    }

    @Test
    void aTaskWithoutAResultIsSharedOnlyForEqualArguments() {
        Payment rent = new Payment(1, 500);
        Payment fee = new Payment(2, 7);
        DurableTask first = pay("alice", rent, fee).submit();
        tasks.result(first.id(), Void.class).join();

        assertThat(List.of(
                        pay("bob", rent, fee).submit(),
                        pay("bob", fee, rent).submit(),
                        pay("alice", fee).submit()))
                .map(DurableTask::id)
                .containsOnly(first.id());
        assertRefused(pay("bob", fee)::submit, "other arguments");
        assertRefused(pay("bob", rent, new Payment(2, 8))::submit, "other arguments");
    }

    @Test
    void argumentsAreComparedByTheirState() {
        Folder a = new Folder("a", List.of(1));
        Folder b = new Folder("b");

        assertDuplicate(List.of("a"), new ArrayList<>(List.of("a")));
        assertDuplicate(List.of(Set.of("a", "b")), List.of(new TreeSet<>(Set.of("b", "a"))));
        assertDuplicate(List.of(new LinkedHashSet<>(List.of(a, b))), List.of(new LinkedHashSet<>(List.of(b, a))));
        Map<String, Integer> reversed = new LinkedHashMap<>(Map.of("b", 2));
        reversed.put("a", 1);
        assertDuplicate(List.of(new TreeMap<>(reversed)), List.of(reversed));
        assertDuplicate(List.of(a, a), List.of(a, new Folder("a", new ArrayList<>(List.of(1)))));
        assertDuplicate(List.of(Folder.withCycle("a")), Arrays.asList(Folder.withCycle("a")));
        List<Object> values = List.of(new int[5000], new byte[] {1}, Duration.ZERO, Optional.of(Write.AT_ONCE), 1.5);
        assertDuplicate(values, new ArrayList<>(values));

        assertOtherArguments(List.of("a", "b"), List.of("b", "a"));
        assertOtherArguments(List.of(1), List.of(1L));
        assertOtherArguments(List.of(Set.of("a")), List.of(List.of("a")));
        assertOtherArguments(List.of(Map.of("a", 1, "b", 2)), List.of(Map.of("a", 2, "b", 1)));
        assertOtherArguments(List.of(new Payment(1, 12)), List.of(new Payment(1, 21)));
        assertOtherArguments(List.of(Folder.withCycle("a")), List.of(Folder.withCycle("b")));
    }

    private void assertDuplicate(List<?> first, List<?> second) {
        String shared = UUID.randomUUID().toString();
        assertThat(file("alice", shared, first)).isEqualTo(file("bob", shared, second));
    }

    private void assertOtherArguments(List<?> first, List<?> second) {
        String shared = UUID.randomUUID().toString();
        file("alice", shared, first);
        assertRefused(() -> file("bob", shared, second), "other arguments");
    }

    private String file(String user, String idempotencyKey, List<?> items) {
        become(user, null);
        return tasks.prepare(() -> desk.file(items))
                .idempotencyKey(idempotencyKey)
                .submit()
                .id();
    }

    @ParameterizedTest
    @EnumSource
    void aTaskWithoutAResultIsNotSharedByTheUsersOfTwoTenants(Write write) {
        String first = payNothing("alice", "ash").submit().id();

        run(write, () -> {
            assertRefused(payNothing("bob", "birch")::submit, "'submitters.tenant'");
            MDC.put("request", "2");
            assertThat(payNothing("bob", "ash").submit().id()).isEqualTo(first);
        });
    }

    @ParameterizedTest
    @EnumSource
    void theKeyOfAnotherTenantIsRefusedForTheSameUserAndForNone(Write write) {
        for (String user : Arrays.asList("admin", ANONYMOUS, null)) {
            String own = key + user;
            DurableTask first = statement(user, "ash").idempotencyKey(own).submit();
            TaskSubmission duplicate = statement(user, "birch").idempotencyKey(own);
            TaskSubmission other = statement(user, "birch").idempotencyKey(own + "/other");

            run(write, () -> {
                assertRefused(duplicate::submit, TENANT_DIFFERS);
                assertRefused(() -> duplicate.submitReactive().block(), TENANT_DIFFERS);
                assertRefused(() -> tasks.submitAll(List.of(other, duplicate)), TENANT_DIFFERS);
                MDC.put("request", "repeated");
                assertThat(List.of(
                                statement(user, "ash").idempotencyKey(own).submit(),
                                statement(user, null).idempotencyKey(own).submit(),
                                statement(user, "birch")
                                        .sharedIdempotencyKey(own)
                                        .submit()))
                        .map(DurableTask::id)
                        .containsOnly(first.id());
            });

            assertThat(tasks.find("statement", own + "/other")).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aTenantCannotReplaceTheTaskOfAnother(Write write) {
        DurableTask first = replacing("ash").startAfter(Duration.ofDays(1)).submit();
        TaskSubmission other = statement(null, "birch").idempotencyKey(key + "/other");

        run(write, () -> {
            assertRefused(replacing("birch")::submit, TENANT_DIFFERS);
            assertRefused(() -> tasks.submitAll(List.of(other, replacing("birch"))), TENANT_DIFFERS);
            MDC.put("request", "later");
            replacing("ash").submit();
        });

        assertThat(resultOf(first)).isEqualTo("null@ash");
        assertThat(tasks.find("statement", key + "/other")).isEmpty();
        assertRefused(() -> run(write, replacing("birch")::submit), TENANT_DIFFERS);
        assertThat(resultOf(replacing("birch").sharedIdempotencyKey(key).submit()))
                .isEqualTo("null@birch");
    }

    @ParameterizedTest
    @EnumSource
    void twoTenantsOfOneKeyAreRefusedInOneListAndInOneTransaction(Write write) {
        TaskSubmission ash = statement(null, "ash").idempotencyKey(key);
        TaskSubmission birch = statement(null, "birch").idempotencyKey(key);

        run(write, () -> {
            assertRefused(() -> tasks.submitAll(List.of(ash, birch)), TENANT_DIFFERS);
            assertRefused(() -> tasks.submitAll(List.of(replacing("ash"), replacing("birch"))), TENANT_DIFFERS);
            replacing("birch").submit();
            assertRefused(replacing("ash")::submit, TENANT_DIFFERS);
            assertRefused(() -> tasks.submitAll(List.of(ash)), TENANT_DIFFERS);
        });

        assertThat(resultOf(tasks.find("statement", key).orElseThrow())).isEqualTo("null@birch");
    }

    @Test
    void aReplacementWhoseKeyAnotherTenantTakesBeforeTheCommitIsRefusedAfterIt() {
        assertRefused(
                () -> run(Write.AFTER_COMMIT, () -> {
                    replacing("birch").submit();
                    onAnotherThread(() -> replacing("ash").submit());
                }),
                TENANT_DIFFERS);

        assertThat(resultOf(tasks.find("statement", key).orElseThrow())).isEqualTo("null@ash");
    }

    @Test
    void oneOfTwoConcurrentTenantsGetsTheKey() throws Exception {
        for (int round = 0; round < 20; round++) {
            String raced = key + round;
            boolean replaces = round % 2 == 0;
            CyclicBarrier start = new CyclicBarrier(2);
            List<Callable<String>> submitters = Stream.of("ash", "birch")
                    .<Callable<String>>map(tenant -> () -> {
                        TaskSubmission submission = statement(null, tenant).idempotencyKey(raced);
                        start.await();
                        try {
                            (replaces ? submission.replaceWaiting() : submission).submit();
                            return "null@" + tenant;
                        } catch (HaTaskRejectedException _) {
                            return "refused";
                        }
                    })
                    .toList();

            try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
                assertThat(threads.invokeAll(submitters))
                        .map(Future::resultNow)
                        .containsExactlyInAnyOrder(
                                "refused",
                                resultOf(tasks.find("statement", raced).orElseThrow()));
            }
        }
    }

    private TaskSubmission replacing(String tenant) {
        return statement(null, tenant).idempotencyKey(key).replaceWaiting();
    }

    private TaskSubmission payNothing(String user, String tenant) {
        become(user, tenant);
        return tasks.prepare("pay", Set.of()).idempotencyKey(key);
    }

    @ParameterizedTest
    @EnumSource
    void aReplacementTakesTheUserAndTheValuesOfTheLaterSubmission(Write write) {
        DurableTask first = statement("alice", "ash")
                .idempotencyKey(key)
                .startAfter(Duration.ofDays(1))
                .submit();

        run(write, statement("bob", null).idempotencyKey(key).replaceWaiting()::submit);

        assertThat(resultOf(first)).isEqualTo("bob@null");
    }
}

package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.spi.TaskUserResolver;
import org.hatask.support.EachGeneration;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Tests that a bean of the type {@link ScopedValue} follows the rules of a registered value. */
@EachGeneration
@HaClusterTest(nodes = 2, classes = ScopedValuesTest.Application.class)
@Timeout(120)
@TasksInH2
class ScopedValuesTest {

    private static final ScopedValue<Object> TENANT = ScopedValue.newInstance();
    private static final ScopedValue<String> LANGUAGE = ScopedValue.newInstance();
    private static final Queue<String> SEEN = new ConcurrentLinkedQueue<>();

    private static Desk onMaster;
    private static Desk desk;
    private static HaTasks tasks;
    private static HaSchedules schedules;

    /** Holds the tasks until the test has attached its callbacks, which would otherwise run on the test's thread. */
    private static volatile CountDownLatch gate = new CountDownLatch(0);

    static class Desk {

        private final ObjectProvider<Desk> self;

        Desk(ObjectProvider<Desk> self) {
            this.self = self;
        }

        @HaTask(role = Role.MASTER)
        public String direct() {
            return tenant();
        }

        @HaTask(role = Role.MASTER)
        public CompletableFuture<String> future() {
            return CompletableFuture.completedFuture(afterGate());
        }

        @Async
        @HaTask(role = Role.MASTER)
        public CompletableFuture<String> async() {
            return CompletableFuture.completedFuture(tenant());
        }

        @HaTask(role = Role.MASTER)
        public Mono<String> mono() {
            return Mono.just(afterGate());
        }

        @HaTask(name = "durable", delivery = Delivery.DURABLE)
        public CompletableFuture<String> durable() {
            return CompletableFuture.completedFuture(afterGate());
        }

        @HaTask(name = "note", delivery = Delivery.DURABLE)
        public void note() {
            SEEN.add("note " + tenant());
        }

        @HaTask(delivery = Delivery.DURABLE, then = "close")
        public void parent() {
            self.getObject().note();
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close() {
            SEEN.add("then " + tenant());
        }

        @HaTask(delivery = Delivery.DURABLE, onFailure = "giveUp")
        public void fail() {
            throw new IllegalStateException("from the test");
        }

        @HaTask(name = "giveUp", delivery = Delivery.DURABLE)
        public void giveUp(FailedTask failed) {
            SEEN.add("handler " + tenant());
        }

        private static String afterGate() {
            try {
                gate.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            return tenant();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableAsync(proxyTargetClass = true)
    @Import(Desk.class)
    static class Application {

        @Bean
        static ScopedValue<Object> tenant() {
            return TENANT;
        }

        @Bean
        static ScopedValue<String> language() {
            return LANGUAGE;
        }

        @Bean
        TaskUserResolver users() {
            return (name, _) -> {
                SEEN.add("resolver " + ScopedValuesTest.tenant());
                return new TestingAuthenticationToken(name, "", "ROLE_USER");
            };
        }
    }

    @BeforeAll
    static void start(HaTestCluster cluster) {
        onMaster = cluster.master().bean(Desk.class);
        desk = cluster.workers().getFirst().bean(Desk.class);
        tasks = cluster.workers().getFirst().bean(HaTasks.class);
        schedules = cluster.master().bean(HaSchedules.class);
    }

    @AfterEach
    void reset() {
        gate.countDown();
        SEEN.clear();
        SecurityContextHolder.clearContext();
    }

    private static String tenant() {
        return TENANT.isBound() ? String.valueOf(TENANT.get()) : "unbound";
    }

    private static <T> T as(Object tenant, Supplier<T> work) {
        return ScopedValue.where(TENANT, tenant).call(work::get);
    }

    private static CompletableFuture<String> heldCallOfAsh(boolean durable) {
        gate = new CountDownLatch(1);
        return as("ash", durable ? desk::durable : desk::future);
    }

    @Test
    void eachKindOfTaskGetsTheValueOfItsCallerAndNoneOfAnEarlierCaller() {
        List<Supplier<String>> calls = List.of(
                desk::direct,
                onMaster::direct,
                () -> desk.future().join(),
                () -> desk.async().join(),
                () -> desk.mono().block(),
                () -> desk.durable().join());

        assertThat(calls).allSatisfy(call -> {
            assertThat(as("ash", call)).isEqualTo("ash");
            assertThat(as(List.of(7L), call)).isEqualTo("[7]");
            assertThat(as(null, call)).isEqualTo("unbound");
            assertThat(call.get()).isEqualTo("unbound");
        });
    }

    @Test
    void aValueThatCannotBeCopiedRefusesTheCall() {
        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> as(Thread.currentThread(), desk::direct))
                .withMessageContaining("the context value 'tenant' cannot be copied");
    }

    @Test
    void aPreparedTaskKeepsItsValueAndRefusesAnotherOne() {
        var prepared = as("ash", () -> tasks.prepare(desk::durable));

        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> as("birch", prepared::submit))
                .withMessageContaining("the context value 'tenant' was different");
        assertThat(tasks.result(prepared.submit().id(), String.class).join()).isEqualTo("ash");
    }

    @Test
    void childrenThenTasksAndFailureHandlersGetTheValue() {
        ScopedValue.where(TENANT, "ash").run(desk::parent);
        ScopedValue.where(TENANT, "birch").run(desk::fail);

        await().untilAsserted(
                        () -> assertThat(SEEN).containsExactlyInAnyOrder("note ash", "then ash", "handler birch"));
    }

    @Test
    void aScheduleKeepsTheValueOfItsPut() {
        ScopedValue.where(TENANT, "ash").run(() -> schedules.put("note", "ash", Timing.fixedRate(Duration.ofDays(1))));

        ScopedValue.where(TENANT, "birch").run(() -> schedules.runNow("note", "ash", null));

        await().untilAsserted(() -> assertThat(SEEN).containsExactly("note ash"));
    }

    @Test
    void theUserIsResolvedWithTheValue() {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_USER"));

        as("ash", desk::durable).join();

        assertThat(SEEN).containsExactly("resolver ash");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCallbackHasExactlyTheValuesOfTheCodeThatAttachedIt(boolean durable) {
        CompletableFuture<String> shared = heldCallOfAsh(durable);
        var ofBirch = as("birch", () -> shared.thenApply(_ -> tenant()));
        var onExecutor = as("birch", () -> shared.thenApplyAsync(_ -> tenant()));
        var withoutTenant =
                ScopedValue.where(LANGUAGE, "de").call(() -> shared.thenApply(_ -> tenant() + " in " + LANGUAGE.get()));
        var withoutContext = shared.thenApply(_ -> tenant());
        var afterAllOf = CompletableFuture.allOf(shared).thenApply(_ -> tenant());

        gate.countDown();

        assertThat(List.of(ofBirch, onExecutor, withoutTenant, withoutContext, afterAllOf))
                .extracting(CompletableFuture::join)
                .containsExactly("birch", "birch", "unbound in de", "ash", "ash");
    }

    /** The first callback blocks the completing thread, so that only the waiting thread could run the others meanwhile. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCallbackNeverSeesTheValueOfAThreadThatWaitsForTheFuture(boolean durable) throws InterruptedException {
        CompletableFuture<String> shared = heldCallOfAsh(durable);
        CompletableFuture<Void> hasJoined = new CompletableFuture<>();
        List<CompletableFuture<String>> callbacks = new ArrayList<>();
        callbacks.add(shared.thenApply(_ -> tenant()));
        callbacks.add(CompletableFuture.allOf(shared).thenApply(_ -> tenant()));
        callbacks.add(ScopedValue.where(LANGUAGE, "de").call(() -> shared.thenApply(_ -> tenant())));
        shared.thenRun(hasJoined::join);
        Thread waiter = Thread.ofPlatform().start(() -> {
            as("birch", shared::join);
            hasJoined.complete(null);
        });
        await().until(() -> waiter.getState() == Thread.State.WAITING);

        gate.countDown();
        waiter.join();

        assertThat(callbacks).extracting(CompletableFuture::join).containsExactly("ash", "ash", "unbound");
    }

    @Test
    void aThreadThatCancelsTheFutureRunsTheCallbacksWithItsLocksButWithoutItsValue() {
        CompletableFuture<String> shared = heldCallOfAsh(false);
        Object lock = new Object();
        Supplier<CompletableFuture<String>> attach =
                () -> shared.handle((_, _) -> tenant() + " " + Thread.holdsLock(lock));
        var callbacks = List.of(attach.get(), ScopedValue.where(LANGUAGE, "de").call(attach::get), as("cedar", attach));

        synchronized (lock) {
            as("birch", () -> shared.cancel(true));
        }

        assertThat(callbacks)
                .extracting(CompletableFuture::join)
                .containsExactly("null true", "null true", "cedar true");
    }

    @Test
    void aMonoHasTheValueOfItsSubscriberOrElseThatOfItsCall() {
        Mono<String> ofAsh = as("ash", desk::mono);
        var user = ReactiveSecurityContextHolder.withAuthentication(new TestingAuthenticationToken("ann", ""));

        assertThat(as("birch", ofAsh::toFuture).join()).isEqualTo("birch");
        assertThat(ofAsh.subscribeOn(Schedulers.boundedElastic()).block()).isEqualTo("ash");
        assertThat(ofAsh.contextWrite(user).block()).isEqualTo("ash");
        assertThat(ScopedValue.where(LANGUAGE, "de").call(ofAsh::toFuture).join())
                .isEqualTo("ash");
    }

    @Test
    void aMonoThatFollowsAnotherCallPrefersItsOwnValueToThatOfTheOtherCall() {
        gate = new CountDownLatch(1);
        var results = Flux.concat(as("ash", desk::mono), as("birch", desk::mono))
                .collectList()
                .toFuture();
        var chained = as("ash", desk::mono).flatMap(_ -> desk.mono()).toFuture();

        gate.countDown();

        assertThat(results.join()).containsExactly("ash", "birch");
        assertThat(chained.join()).isEqualTo("ash");
    }

    @Test
    void aMonoThatIsSubscribedAgainKeepsTheValueOfItsSubscriber() {
        gate = new CountDownLatch(1);
        Mono<String> ofAsh = as("ash", desk::mono);
        var results = as("birch", () -> ofAsh.repeat(1).collectList().toFuture());

        gate.countDown();

        assertThat(results.join()).containsExactly("birch", "birch");
    }
}

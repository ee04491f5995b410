package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.context.ContextRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.EachGeneration;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import reactor.core.publisher.Mono;

/** Tests the user, the registered values and the trace that the callbacks on the future of a call get. */
@EachGeneration
@HaClusterTest(nodes = 2, classes = CallbackContextTest.Application.class)
@Timeout(120)
@TasksInH2
class CallbackContextTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final ThreadLocal<Map<String, String>> TENANT = new ThreadLocal<>();
    private static final ObservationRegistry OBSERVATIONS = ObservationRegistry.create();

    private static HaTestCluster cluster;

    /** Holds the tasks until the test has attached its callbacks, which would otherwise run on the test's thread. */
    private static volatile CountDownLatch gate = new CountDownLatch(0);

    private static volatile Runnable onCallbackThread = () -> {};

    enum End {
        SUCCESS,
        RETRY,
        FAILURE
    }

    enum Way {
        FUTURE,
        MONO,
        DURABLE,
        RESULT_BY_ID;

        CompletableFuture<String> call(HaTestNode node, End end) {
            Desk desk = node.bean(Desk.class);
            HaTasks tasks = node.bean(HaTasks.class);
            return switch (this) {
                case FUTURE -> desk.future(end);
                case MONO -> desk.mono(end).toFuture();
                case DURABLE -> desk.durable(end);
                case RESULT_BY_ID ->
                    tasks.result(tasks.prepare(() -> desk.durable(end)).submit().id(), String.class);
            };
        }
    }

    static class Desk {

        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public CompletableFuture<String> future(End end) {
            return CompletableFuture.completedFuture(work(end));
        }

        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public Mono<String> mono(End end) {
            return Mono.just(work(end));
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public CompletableFuture<String> durable(End end) {
            return CompletableFuture.completedFuture(work(end));
        }

        @HaTask(role = Role.MASTER, timeout = "300ms")
        public CompletableFuture<String> hang() {
            return new CompletableFuture<>();
        }

        @HaTask
        public CompletableFuture<String> describeCaller() {
            return CompletableFuture.completedFuture(userAndTenant());
        }

        private static String work(End end) {
            try {
                gate.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            if (end == End.FAILURE || (end == End.RETRY && TaskContext.current().attempt() == 1)) {
                throw new IllegalArgumentException("from the test");
            }
            return "done";
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Desk.class)
    static class Application {

        @Bean
        ObservationRegistry observations() {
            return OBSERVATIONS;
        }
    }

    @BeforeAll
    static void start(HaTestCluster started) {
        cluster = started;
        ContextRegistry.getInstance()
                .registerThreadLocalAccessor(
                        "tenant",
                        TENANT::get,
                        tenant -> {
                            failIfOnCallbackThread();
                            TENANT.set(tenant);
                        },
                        TENANT::remove);
        OBSERVATIONS.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return true;
            }

            @Override
            public void onScopeOpened(Observation.Context context) {
                failIfOnCallbackThread();
            }

            @Override
            public void onStop(Observation.Context context) {
                failIfOnCallbackThread();
            }
        });
    }

    @AfterAll
    static void removeAccessor() {
        ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
    }

    @AfterEach
    void reset() {
        onCallbackThread = () -> {};
        logOut();
    }

    private static void failIfOnCallbackThread() {
        if (Thread.currentThread().getName().startsWith("ha-callback-")) {
            onCallbackThread.run();
        }
    }

    private static void logIn(String user, String tenant) {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, "", "ROLE_USER"));
        TENANT.set(new HashMap<>(Map.of("id", tenant)));
    }

    private static void logOut() {
        SecurityContextHolder.clearContext();
        TENANT.remove();
    }

    private static String userAndTenant() {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        return (user == null ? null : user.getName()) + " of "
                + (TENANT.get() == null ? null : TENANT.get().get("id"));
    }

    /** Makes the call as Ann, and returns the trace of its callback, followed by the user and the tenant of a call in that callback. */
    private static CompletableFuture<String> chainAsAnn(HaTestNode node, Supplier<CompletableFuture<String>> call) {
        gate = new CountDownLatch(1);
        return attachAsAnn(node, call);
    }

    private static CompletableFuture<String> attachAsAnn(HaTestNode node, Supplier<CompletableFuture<String>> call) {
        logIn("ann", "acme");
        CompletableFuture<String> chain = Observation.createNotStarted("request", OBSERVATIONS)
                .observe(() -> call.get()
                        .handle((value, error) -> {
                            Observation trace = OBSERVATIONS.getCurrentObservation();
                            String name =
                                    trace == null ? null : trace.getContext().getName();
                            return node.bean(Desk.class).describeCaller().thenApply(caller -> name + ": " + caller);
                        })
                        .thenCompose(Function.identity()));
        TENANT.get().put("id", "the caller's next tenant");
        gate.countDown();
        return chain;
    }

    static Stream<Arguments> waysAndEnds() {
        return Stream.of(Way.values()).flatMap(way -> Stream.of(End.values()).map(end -> Arguments.of(way, end)));
    }

    private static List<HaTestNode> bothNodes() {
        return List.of(cluster.master(), cluster.workers().get(0));
    }

    @ParameterizedTest
    @MethodSource("waysAndEnds")
    void aCallbackHasTheContextOfTheCall(Way way, End end) {
        for (HaTestNode node : bothNodes()) {
            assertThat(chainAsAnn(node, () -> way.call(node, end)))
                    .succeedsWithin(PATIENCE)
                    .isEqualTo("request: ann of acme");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"FUTURE", "DURABLE", "RESULT_BY_ID"})
    void aCallbackOnASharedFutureHasTheContextOfTheCodeThatAttachedIt(Way way) {
        HaTestNode node = cluster.master();
        gate = new CountDownLatch(1);
        logIn("bob", "birch");
        CompletableFuture<String> cached = way.call(node, End.SUCCESS).thenApply(String::strip);

        assertThat(attachAsAnn(node, () -> cached)).succeedsWithin(PATIENCE).isEqualTo("request: ann of acme");
    }

    @Test
    void aCallbackHasTheContextAfterATimeout() {
        for (HaTestNode node : bothNodes()) {
            assertThat(chainAsAnn(node, node.bean(Desk.class)::hang))
                    .succeedsWithin(PATIENCE)
                    .isEqualTo("request: ann of acme");
        }
    }

    @ParameterizedTest
    @EnumSource
    void theValuesThatACallbackSetsDoNotReachALaterCallback(Way way) {
        HaTestNode node = cluster.master();
        for (int i = 0; i < 10; i++) {
            gate = new CountDownLatch(1);
            CompletableFuture<String> seen = way.call(node, End.SUCCESS).thenApply(value -> {
                String found = userAndTenant();
                logIn("eve", "evil");
                return found;
            });
            gate.countDown();

            assertThat(seen).succeedsWithin(PATIENCE).isEqualTo("null of null");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aFutureCompletesAlthoughAnAccessorAndAnObservationHandlerThrow(Way way) {
        onCallbackThread = () -> {
            throw new AssertionError("from the test");
        };
        gate = new CountDownLatch(1);
        logIn("ann", "acme");

        CompletableFuture<String> call = Observation.createNotStarted("request", OBSERVATIONS)
                .observe(() -> way.call(cluster.workers().get(0), End.SUCCESS));
        gate.countDown();

        assertThat(call).succeedsWithin(PATIENCE).isEqualTo("done");
    }

    @Test
    void aContextThatIsTooLargeFailsTheFutureAndNotItsCaller() {
        logIn("ann", "x".repeat(10_000));

        assertThat(Way.FUTURE.call(cluster.master(), End.SUCCESS))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withMessageContaining("Shorten or remove some of these values: tenant");
    }
}

package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.awaitility.Awaitility.await;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.integration.Slf4jThreadLocalAccessor;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.context.AuthenticationCodec;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.context.UserContext;
import org.hatask.internal.tracing.PropagatedContext;
import org.hatask.internal.tracing.ThreadLocalValue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.MDC;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;

/** The test's thread first attaches the callbacks, and then completes the future as Ann. */
class ContextFutureTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final ThreadLocal<Object> TENANT = new ThreadLocal<>();

    private final ClassLoader loader = getClass().getClassLoader();
    private final ContextRegistry registry = new ContextRegistry()
            .registerThreadLocalAccessor("tenant", TENANT::get, ContextFutureTest::setTenant, TENANT::remove)
            .registerThreadLocalAccessor(new Slf4jThreadLocalAccessor());
    private final CallerContext context = new UserContext(
            new PropagatedContext(List.of(), () -> ThreadLocalValue.findAll(registry), List.of(), loader),
            new AuthenticationCodec(List.of(), loader, value -> false),
            new DefaultListableBeanFactory(),
            true);
    private final CompletableFuture<String> future =
            new ContextFuture<>(new Callbacks(Runnable::run, loader, context, TaskObserver.NONE));

    private static void setTenant(Object tenant) {
        if (tenant.equals("deleted")) {
            throw new IllegalArgumentException("unknown tenant");
        }
        TENANT.set(tenant);
    }

    @AfterEach
    void clear() {
        context.clear();
    }

    private void become(String user, Object tenant) {
        clear();
        if (user != null) {
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, "", "ROLE_USER"));
        }
        TENANT.set(tenant);
    }

    private static String describeThread() {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        return (user == null ? null : user.getName()) + " of " + TENANT.get();
    }

    private CompletableFuture<String> attach() {
        return future.thenApply(value -> describeThread());
    }

    private void completeAsAnn() {
        become("ann", "ash");
        future.complete("done");
    }

    /** Also finds the methods that a later JDK adds. */
    static Stream<Method> methodsWithCallback() {
        return Stream.of(CompletionStage.class.getMethods()).filter(method -> method.getParameterCount() > 0);
    }

    @ParameterizedTest
    @MethodSource("methodsWithCallback")
    void eachCallbackOfEachStageRunsAsTheCodeThatAttachedIt(Method method) throws Exception {
        List<CompletableFuture<String>> seen = new ArrayList<>();
        List<CompletionStage<String>> stages = List.of(
                future,
                future.thenApply(value -> value),
                future.copy(),
                future.minimalCompletionStage(),
                future.minimalCompletionStage().toCompletableFuture());
        become("bob", "birch");
        for (CompletionStage<String> stage : stages) {
            CompletableFuture<String> thread = new CompletableFuture<>();
            seen.add(thread);
            method.invoke(
                    stage,
                    Arrays.stream(method.getParameterTypes())
                            .map(type -> argument(type, thread))
                            .toArray());
        }

        become("ann", "ash");
        if (method.getName().startsWith("exceptionally")) {
            future.completeExceptionally(new IllegalStateException());
        } else {
            future.complete("done");
        }

        assertThat(seen)
                .allSatisfy(
                        thread -> assertThat(thread).succeedsWithin(PATIENCE).isEqualTo("bob of birch"));
        assertThat(describeThread()).isEqualTo("ann of ash");
    }

    private Object argument(Class<?> type, CompletableFuture<String> seen) {
        if (type == CompletionStage.class) {
            return future;
        }
        if (type == Executor.class) {
            return (Executor) Runnable::run;
        }
        return Proxy.newProxyInstance(loader, new Class<?>[] {type}, (proxy, method, arguments) -> {
            seen.complete(describeThread());
            return seen;
        });
    }

    @Test
    void aUserOrAValueReplacesTheWholeContext() {
        become("bob", null);
        CompletableFuture<String> onlyUser = attach();
        become(null, "birch");
        CompletableFuture<String> onlyTenant = attach();
        clear();
        SecurityContextHolder.getContext()
                .setAuthentication(new AnonymousAuthenticationToken(
                        "key", "anonymous", AuthorityUtils.createAuthorityList("ROLE_ANONYMOUS")));
        CompletableFuture<String> visitor = attach();

        completeAsAnn();

        assertThat(onlyUser).isCompletedWithValue("bob of null");
        assertThat(onlyTenant).isCompletedWithValue("null of birch");
        assertThat(visitor).isCompletedWithValue("anonymous of null");
    }

    @Test
    void codeWithOnlyAnMdcKeepsTheContextOfTheCall() {
        MDC.put("request", "r2");
        CompletableFuture<String> seen = attach();

        completeAsAnn();

        assertThat(seen).isCompletedWithValue("ann of ash");
    }

    @Test
    void theThreadGetsItsOwnObjectsBackAfterACallbackThatThrows() {
        become("bob", null);
        future.thenRun(() -> {
            become("eve", "elm");
            MDC.put("request", "r3");
            throw new IllegalStateException();
        });
        Object tenant = new Object();
        become("ann", tenant);
        SecurityContext login = SecurityContextHolder.getContext();

        future.complete("done");

        assertThat(SecurityContextHolder.getContext()).isSameAs(login);
        assertThat(describeThread()).startsWith("ann of ");
        assertThat(TENANT.get()).isSameAs(tenant);
        assertThat(MDC.get("request")).isNull();
    }

    @Test
    void aValueIsCopiedIfPossibleAndOtherwisePassedAsItIs() {
        Map<String, String> reused = new HashMap<>(Map.of("id", "birch"));
        become("bob", reused);
        CompletableFuture<String> copied = attach();
        reused.put("id", "cedar");
        Thread uncopyable = Thread.currentThread();
        become("bob", uncopyable);
        CompletableFuture<Object> passed = future.thenApply(value -> TENANT.get());

        completeAsAnn();

        assertThat(copied).isCompletedWithValue("bob of {id=birch}");
        assertThat(passed).isCompletedWithValue(uncopyable);
    }

    @Test
    void aValueThatCannotBeSetIsAFailureForTheCallback() {
        become("bob", "deleted");
        CompletableFuture<String> skipped = attach();
        CompletableFuture<String> handled = future.handle(
                (value, error) -> value + ", " + error.getCause().getClass().getSimpleName() + ", " + describeThread());
        List<Throwable> reported = new ArrayList<>();
        CompletableFuture<String> listened = future.whenComplete((value, error) -> reported.add(error));

        completeAsAnn();

        for (CompletableFuture<String> stage : List.of(skipped, listened)) {
            assertThat(stage)
                    .failsWithin(PATIENCE)
                    .withThrowableThat()
                    .havingCause()
                    .isInstanceOf(HaException.class)
                    .withMessageContaining("'tenant'");
        }
        assertThat(handled).isCompletedWithValue("null, HaException, bob of null");
        assertThat(reported).hasSize(1).doesNotContainNull();
        assertThat(describeThread()).isEqualTo("ann of ash");
    }

    @Test
    void attachingDoesNotThrowIfAnAccessorDoes() {
        registry.registerThreadLocalAccessor(
                "broken",
                () -> {
                    throw new IllegalStateException();
                },
                value -> {},
                () -> {});
        CompletableFuture<String> seen = attach();
        registry.removeThreadLocalAccessor("broken");

        completeAsAnn();

        assertThat(seen).isCompletedExceptionally();
    }

    @Test
    void anAccessorOfTheApplicationForTheSecurityContextChangesNothing() {
        registry.registerThreadLocalAccessor(
                "security",
                SecurityContextHolder::getContext,
                SecurityContextHolder::setContext,
                SecurityContextHolder::clearContext);
        CompletableFuture<String> withoutContext = attach();
        become("bob", "birch");
        CompletableFuture<String> seen = attach();

        completeAsAnn();

        assertThat(seen).isCompletedWithValue("bob of birch");
        assertThat(withoutContext).isCompletedWithValue("ann of ash");
    }

    @Test
    void aCallbackOnACompleteFutureWorksWithTheThreadsOwnValues() {
        completeAsAnn();

        future.thenRun(() -> TENANT.set("birch"));

        assertThat(describeThread()).isEqualTo("ann of birch");
    }

    @Test
    void aMissingCallbackIsRefusedAtOnce() {
        become("bob", "birch");

        assertThatNullPointerException().isThrownBy(() -> future.thenApply(null));
    }

    @Test
    void aThreadThatStartsToWaitDuringTheCompletionRunsNoCallback() {
        try (ExecutorService completer = Executors.newSingleThreadExecutor()) {
            for (int i = 0; i < 5_000; i++) {
                CompletableFuture<String> shared = new ContextFuture<>(null);
                var threads = Stream.generate(() -> shared.thenApply(_ -> Thread.currentThread()))
                        .limit(8)
                        .toList();
                completer.execute(() -> shared.complete("done"));
                for (int spins = i % 500; spins > 0; spins--) {
                    Thread.onSpinWait();
                }

                shared.join();

                assertThat(threads).extracting(CompletableFuture::join).doesNotContain(Thread.currentThread());
            }
        }
    }

    @Test
    void aWaitAfterATimeoutDoesNotWaitForACallbackThatWasAttachedMeanwhile() {
        assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> future.get(1, TimeUnit.NANOSECONDS));
        CompletableFuture<Void> hasJoined = new CompletableFuture<>();
        future.thenRun(hasJoined::join);
        Thread waiter = Thread.ofPlatform().daemon().start(() -> {
            future.join();
            hasJoined.complete(null);
        });
        await().atMost(PATIENCE).until(() -> waiter.getState() == Thread.State.WAITING);

        Thread.ofPlatform().daemon().start(() -> future.complete("done"));

        assertThat(hasJoined).succeedsWithin(PATIENCE);
    }
}

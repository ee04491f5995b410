package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.BreakerStatus.SICK;
import static org.hatask.internal.health.BreakerStatus.UP;
import static org.hatask.internal.health.HealthFixture.BROKE;
import static org.hatask.internal.health.HealthFixture.QUOTE;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;

/** A state that an operator forces on a node's circuit breaker is never lost or overwritten. */
class ForcedBreakerStateTest {

    private static final String NAME = "ha-task-n2";

    /** Operator commands that run once on another thread, just before the breaker method of that name. */
    private final Map<String, Consumer<CircuitBreaker>> commandBefore = new HashMap<>();

    private final CircuitBreakerRegistry registry = interceptingRegistry();

    private final HealthFixture fixture = new HealthFixture(3, HealthFixture.DEFAULTS, registry);

    /** Returns a registry whose breakers run the commands in {@link #commandBefore}. */
    private CircuitBreakerRegistry interceptingRegistry() {
        CircuitBreakerRegistry real = CircuitBreakerRegistry.ofDefaults();
        return proxy(CircuitBreakerRegistry.class, (proxy, method, arguments) -> {
            Object result = invoke(real, method, arguments);
            if (result instanceof CircuitBreaker created && !Proxy.isProxyClass(created.getClass())) {
                CircuitBreaker intercepted = intercepted(created);
                real.replace(created.getName(), intercepted);
                return intercepted;
            }
            return result;
        });
    }

    private CircuitBreaker intercepted(CircuitBreaker breaker) {
        return proxy(CircuitBreaker.class, (proxy, method, arguments) -> {
            Consumer<CircuitBreaker> command = commandBefore.remove(method.getName());
            if (command != null) {
                onOtherThread(() -> command.accept(breaker));
            }
            return method.getName().equals("equals") ? proxy == arguments[0] : invoke(breaker, method, arguments);
        });
    }

    private static void onOtherThread(Runnable command) {
        CompletableFuture.runAsync(command, task -> new Thread(task).start()).join();
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private CircuitBreaker breaker() {
        return registry.find(NAME).orElseThrow();
    }

    private void tick() {
        fixture.advance(Duration.ZERO);
    }

    private void reportStuckTask() {
        fixture.reports.put(
                "n2",
                new HealthReport("n2", fixture.node("n2").incarnation(), "a task is stuck", List.of(), List.of()));
    }

    private void leave() {
        fixture.members = List.of(fixture.node("n1"), fixture.node("n3"));
        tick();
    }

    private void join() {
        fixture.members = List.of(fixture.node("n1"), HealthFixture.node("n2", "b"), fixture.node("n3"));
    }

    private void assertForcedOpen() {
        assertThat(fixture.health.withoutForcedOpen(fixture.members))
                .extracting(Node::id)
                .containsExactly("n1", "n3");
        assertThat(breaker().getState()).isEqualTo(State.FORCED_OPEN);
        assertThat(commandBefore).isEmpty();
        tick();
        assertThat(fixture.status("n2")).isEqualTo(SICK);
    }

    @Test
    void appliesBeforeTheNextTick() {
        breaker().transitionToForcedOpenState();

        assertThat(fixture.startAttempt("n2", QUOTE)).isNull();
        assertForcedOpen();
    }

    @Test
    void survivesWhenTheNodeLeavesBeforeTheNextTick() {
        breaker().transitionToForcedOpenState();

        fixture.restart("n2");

        assertForcedOpen();
    }

    @Test
    void appliesToASuccessorThatNoTickHasSeen() {
        breaker().transitionToForcedOpenState();
        tick();
        leave();

        join();

        assertForcedOpen();
    }

    @Test
    void survivesWhenTheNodeLeavesBetweenLookupAndCommand() {
        CircuitBreaker found = breaker();
        leave();
        found.transitionToForcedOpenState();

        join();

        assertForcedOpen();
    }

    @Test
    void canBeSetWhileTheNodeIsAway() {
        leave();
        registry.circuitBreaker(NAME).transitionToForcedOpenState();

        join();

        assertForcedOpen();
    }

    @Test
    void canBeSetJustAfterTheRegistryWasCleared() {
        registry.remove(NAME);
        registry.circuitBreaker(NAME).transitionToForcedOpenState();

        tick();

        assertForcedOpen();
    }

    @Test
    void outlastsManyOtherDepartures() {
        breaker().transitionToForcedOpenState();
        tick();
        for (int i = 0; i < 200; i++) {
            fixture.members = List.of(fixture.node("n1"), fixture.node("n3"), HealthFixture.node("other" + i, "a"));
            fixture.makeSick("other" + i);
        }

        join();
        tick();

        assertForcedOpen();
    }

    @Test
    void endsWhenTheOperatorClosesTheBreakerJustBeforeTheNodeLeaves() {
        breaker().transitionToForcedOpenState();
        tick();
        breaker().transitionToClosedState();

        fixture.restart("n2");

        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @Test
    void aDisabledBreakerStaysDisabledAfterARestart() {
        breaker().transitionToDisabledState();
        tick();

        fixture.restart("n2");

        assertThat(breaker().getState()).isEqualTo(State.DISABLED);
    }

    @Test
    void isNotOverwrittenWhenASuspicionIsCleared() {
        reportStuckTask();
        tick();
        fixture.reports.clear();
        commandBefore.put("transitionToHalfOpenState", CircuitBreaker::transitionToForcedOpenState);

        tick();

        assertForcedOpen();
        assertThat(fixture.changes).containsExactly("n2 UP -> SUSPECT", "n2 SUSPECT -> SICK");
    }

    @Test
    void isNotOverwrittenWhenTheNodeIsMarkedSuspect() {
        reportStuckTask();
        commandBefore.put("transitionToOpenState", CircuitBreaker::transitionToForcedOpenState);

        tick();

        assertForcedOpen();
    }

    @Test
    void isNotOverwrittenWhenGoodAnswersLeaveTheWindow() {
        fixture.calls(3, "n2", Duration.ZERO, SUCCEEDED);
        fixture.advanceSeconds(30).calls(10, "n2", Duration.ZERO, BROKE);
        commandBefore.put("transitionToOpenState", CircuitBreaker::transitionToForcedOpenState);

        fixture.advanceSeconds(30);

        assertForcedOpen();
    }

    @Test
    void isNotOverwrittenWhenAFailedCallOpensTheBreaker() {
        fixture.calls(9, "n2", Duration.ZERO, BROKE);
        AttemptPermit last = fixture.startAttempt("n2", QUOTE);
        CircuitBreaker breaker = breaker();
        // Resilience4j reads the clock while it builds the open state, after it has decided to open.
        fixture.onClockRead = () -> {
            boolean opening = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getMethodName().equals("transitionToOpenState")));
            if (opening) {
                fixture.onClockRead = () -> {};
                onOtherThread(breaker::transitionToForcedOpenState);
            }
        };

        last.complete(BROKE, fixture.nanos);

        assertForcedOpen();
    }

    @Test
    void aCommandThatMakesTheEnginesTransitionIllegalWins() {
        reportStuckTask();
        commandBefore.put("transitionToOpenState", CircuitBreaker::transitionToMetricsOnlyState);

        tick();

        assertThat(breaker().getState()).isEqualTo(State.METRICS_ONLY);
        assertThat(fixture.status("n2")).isEqualTo(UP);
    }
}

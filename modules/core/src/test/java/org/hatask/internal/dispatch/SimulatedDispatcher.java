package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver.CallObserver;
import org.hatask.internal.balance.AvoidingChooser;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.text.LogThrottle;

/** Makes the calls of one node with the real {@link Execution}, for simulations in other packages. Its strategy is round robin. */
public final class SimulatedDispatcher {

    /** Takes the attempts of one call to their nodes. */
    public interface Transport {
        CompletableFuture<Outcome> send(Node node, Attempt attempt);
    }

    private final SimulatedClock clock;
    private final CallEnvironment environment;
    private final Map<TaskDefinition, Integer> turns = new HashMap<>();
    private long calls;

    public SimulatedDispatcher(SimulatedClock clock, Supplier<ClusterView> view, Verdict verdict, NodeHealth health) {
        this.clock = clock;
        Duration electionWait = Duration.ofNanos(SimulatedFleet.ELECTION_WAIT);
        environment = new CallEnvironment(
                view,
                new Routing(
                        new AvoidingChooser(
                                (task, key, nodes) ->
                                        Optional.of(nodes.get(turns.merge(task, 1, Integer::sum) % nodes.size())),
                                (task, node) -> health.isAvoided(node)),
                        verdict,
                        new RetryBudget(0.2, RetryBudget.MIN_PER_SECOND, clock::now)),
                new WaitRules(
                        electionWait,
                        MasterWaitPolicy.ELECTED,
                        new MissingMasters(electionWait),
                        () -> null,
                        any -> false),
                () -> false,
                node -> false,
                node -> false,
                clock::now,
                new KeyQueues(1),
                new WaitLimit(),
                new CallQueues(verdict.breakers(), clock::now),
                new LogThrottle<>(Duration.ofMinutes(1)));
    }

    public void forgetDepartedNodes() {
        environment.callQueues().forgetDepartedNodes(environment.view().get());
        environment.routing().verdict().forgetDepartedNodes();
    }

    /** Starts a call, and returns whether it has succeeded. */
    public CompletableFuture<Boolean> call(TaskDefinition task, Transport transport) {
        String id = environment.view().get().self().id() + "-" + ++calls;
        Call call = new Call(
                task,
                id,
                RetryPolicy.forCalls(task.retry()),
                "",
                false,
                null,
                CallKeys.NONE,
                Set.of(),
                0,
                calls,
                null,
                Duration.ZERO);
        environment.routing().budget().recordCall();
        CompletableFuture<Boolean> succeeded = new CompletableFuture<>();
        advance(
                new Execution(call, new BalancedTarget(call, environment), CallObserver.NONE, environment),
                transport,
                succeeded);
        return succeeded;
    }

    private void advance(Execution execution, Transport transport, CompletableFuture<Boolean> succeeded) {
        Action action = execution.next();
        if (action instanceof Action.SendAttempt send) {
            CompletableFuture<Outcome> pending = transport.send(send.node(), send.attempt());
            clock.after(
                    send.attempt().deadlineNanos() - clock.now(),
                    () -> pending.complete(new Outcome.Unknown("timed out", true)));
            pending.thenAccept(outcome -> clock.after(SimulatedClock.MILLI, () -> {
                execution.onOutcome(send.node(), outcome);
                advance(execution, transport, succeeded);
            }));
        } else if (action instanceof Action.Wait wait) {
            CompletableFuture<Boolean> timer = new CompletableFuture<>();
            clock.after(wait.atMost().toNanos(), () -> timer.complete(true));
            CompletableFuture.anyOf(wait.wake(), timer)
                    .thenRun(() -> clock.after(SimulatedClock.MILLI, () -> advance(execution, transport, succeeded)));
        } else {
            succeeded.complete(execution.hasSucceeded());
        }
    }
}

package org.hatask.internal.balance;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;

/** Delegates the choice of a node to the built-in or the application's load balancer, which is looked up once. */
public final class LoadBalancerNodeChooser implements NodeChooser {

    private final Supplier<ReactiveLoadBalancer<ServiceInstance>> balancer;

    public LoadBalancerNodeChooser(Supplier<ReactiveLoadBalancer<ServiceInstance>> balancer) {
        this.balancer = SingletonSupplier.of(balancer);
    }

    @Override
    public Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        if (candidates.size() == 1) {
            return Optional.of(candidates.get(0));
        }
        BalancedCall call =
                new BalancedCall(task.name(), task.placement().balance().strategy(), key, candidates);
        CompletableFuture<Response<ServiceInstance>> response =
                Mono.from(balancer.get().choose(new DefaultRequest<>(call))).toFuture();
        if (!response.isDone()) {
            response.cancel(false);
            throw new HaException("The load balancer for 'ha-task' did not choose a node synchronously, so the call"
                    + " fails. Remove health checks and other asynchronous steps from the balancer and its suppliers.");
        }
        try {
            return Optional.ofNullable(response.join()).map(Response::getServer).map(call::resolve);
        } catch (CompletionException | CancellationException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}

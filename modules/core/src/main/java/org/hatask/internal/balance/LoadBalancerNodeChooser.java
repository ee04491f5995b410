package org.hatask.internal.balance;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.util.function.SingletonSupplier;

/** Delegates the choice of a node to a Spring Cloud LoadBalancer strategy, which is looked up once. */
public final class LoadBalancerNodeChooser implements NodeChooser {

    /** The service id under which an application registers a custom strategy. */
    public static final String SERVICE_ID = "ha-task";

    private final Supplier<ReactiveLoadBalancer<ServiceInstance>> balancer;
    private final Strategies builtIn;

    public LoadBalancerNodeChooser(Supplier<ReactiveLoadBalancer<ServiceInstance>> balancer, Strategies builtIn) {
        this.builtIn = builtIn;
        this.balancer = SingletonSupplier.of(balancer);
    }

    @Override
    public Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        if (candidates.size() == 1) {
            return Optional.of(candidates.get(0));
        }
        return new BalancedCall(task.name(), task.balance().strategy(), key, candidates, builtIn)
                .chooseWith(balancer.get());
    }

    @Override
    public Ranking rank(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        ReactiveLoadBalancer<ServiceInstance> current = balancer.get();
        return current instanceof TaskLoadBalancer
                ? builtIn.rank(task.balance().strategy(), key, candidates)
                : Ranking.unknown(current.getClass().getName(), candidates);
    }
}

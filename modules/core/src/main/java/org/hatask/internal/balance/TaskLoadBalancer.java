package org.hatask.internal.balance;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.Balance;
import org.hatask.spi.CandidateSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClientsProperties;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.config.LoadBalancerZoneConfig;
import org.springframework.cloud.loadbalancer.core.DelegatingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.RandomLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.RoundRobinLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.WeightedServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ZonePreferenceServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.cloud.loadbalancer.support.SimpleObjectProvider;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Passes each call to the balancer that its task declares. Each task has its own balancer: with one round robin for all, two alternating
 * tasks would each use only half of the nodes. Thread-safe.
 */
public final class TaskLoadBalancer implements ReactorServiceInstanceLoadBalancer {

    private final DelegatingServiceInstanceListSupplier anyZone;
    private final DelegatingServiceInstanceListSupplier ownZone;
    private final ServiceInstanceListSupplier weighted;
    private final NodeLoads loads;
    private final int busyThreshold;
    private final Map<String, ReactorServiceInstanceLoadBalancer> balancersByTask = new ConcurrentHashMap<>();

    /**
     * @param supplier a {@link CandidateSupplier}, or the application's chain on top of one
     * @param zone the zone of this node, or null
     * @param busyThreshold the number of tasks in flight at which this node counts as busy
     */
    public TaskLoadBalancer(
            ServiceInstanceListSupplier supplier, @Nullable String zone, NodeLoads loads, int busyThreshold) {
        // Spring's suppliers pass the request on only if the properties of a factory say so. The application's may not.
        LoadBalancerClientFactory defaults = new LoadBalancerClientFactory(new LoadBalancerClientsProperties());
        this.anyZone = new AllCandidatesIfEmpty(supplier);
        this.ownZone =
                new ZonePreferenceServiceInstanceListSupplier(anyZone, new LoadBalancerZoneConfig(zone), defaults);
        this.weighted = new WeightedServiceInstanceListSupplier(ownZone, defaults);
        this.loads = loads;
        this.busyThreshold = busyThreshold;
    }

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        BalancedCall call = BalancedCall.of(request);
        return balancersByTask
                .computeIfAbsent(call.task(), task -> newBalancer(call.balance()))
                .choose(request);
    }

    private ReactorServiceInstanceLoadBalancer newBalancer(Balance balance) {
        String service = CandidateSupplier.SERVICE_ID;
        return switch (balance) {
            case DEFAULT, ROUND_ROBIN -> new RoundRobinLoadBalancer(new SimpleObjectProvider<>(ownZone), service);
            case RANDOM -> new RandomLoadBalancer(new SimpleObjectProvider<>(ownZone), service);
            case WEIGHTED -> new RoundRobinLoadBalancer(new SimpleObjectProvider<>(weighted), service);
            case LEAST_ACTIVE -> new NodeBalancer(ownZone, new LeastActiveStrategy(loads));
            case LOCAL_FIRST -> new NodeBalancer(ownZone, new LocalFirstStrategy(loads, busyThreshold));
            // Callers in all zones must choose the same node for a key.
            case CONSISTENT_HASH -> new NodeBalancer(anyZone, new ConsistentHashStrategy());
        };
    }

    /** Keeps calls running when all the nodes that the application's chain prefers have failed. */
    private static final class AllCandidatesIfEmpty extends DelegatingServiceInstanceListSupplier {

        AllCandidatesIfEmpty(ServiceInstanceListSupplier chain) {
            super(chain);
        }

        @Override
        public Flux<List<ServiceInstance>> get() {
            return delegate.get();
        }

        @Override
        public Flux<List<ServiceInstance>> get(@SuppressWarnings("rawtypes") Request request) {
            BalancedCall call = BalancedCall.of(request);
            return delegate.get(request).map(preferred -> preferred.isEmpty() ? call.candidates() : preferred);
        }
    }
}

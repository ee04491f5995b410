package org.hatask.internal.autoconfigure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.lifecycle.NodeLifecycle;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.supervision.Supervisor;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Connects the {@link Supervisor} to the parts of the engine and to Spring Boot's availability states. If a part fails
 * permanently, this node leaves the cluster and reports that it is broken, so that the platform restarts the process.
 */
@Configuration(proxyBeanMethods = false)
class HaSupervisionConfiguration {

    /** Depends on the node and the task manager, so that the supervisor starts after them and stops before them. */
    @Bean
    Supervisor haSupervisor(
            List<Supervised> beans,
            Store store,
            Coordination coordination,
            NodeLifecycle node,
            TaskManager durable,
            ApplicationContext context) {
        List<Supervised> parts = new ArrayList<>();
        parts.add(store.loop());
        parts.addAll(beans);
        // These steps follow the order of a shutdown. Every step has a time limit, because the failed part may not
        // respond.
        List<Runnable> leaveSteps = List.of(durable::onEngineFailure, node::stop, durable::close, coordination::close);
        return new Supervisor(
                parts,
                leaveSteps,
                () -> {
                    publish(context, LivenessState.BROKEN);
                    publish(context, ReadinessState.REFUSING_TRAFFIC);
                },
                Duration.ofSeconds(1));
    }

    /**
     * Publishes the state unless it is already in effect. The supervisor repeats this call, because Spring Boot
     * overwrites the state at the end of startup.
     */
    static void publish(ApplicationContext context, AvailabilityState state) {
        ApplicationAvailability availability =
                context.getBeanProvider(ApplicationAvailability.class).getIfUnique();
        if (availability != null && availability.getState(state.getClass()) != state) {
            AvailabilityChangeEvent.publish(context, state);
        }
    }
}

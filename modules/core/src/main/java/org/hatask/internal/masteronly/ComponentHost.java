package org.hatask.internal.masteronly;

import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Mastership;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The services that components need from their node.
 *
 * @param coldStandby null unless {@code ha.standby} is cold
 * @param mastership resolved lazily, because the election notifies the components
 * @param timeout how long a component may take to stop, or to start before the status reports the component
 * @param startTimeout after this time, a start or a check is interrupted and counts as a failure
 */
public record ComponentHost(
        ConfigurableApplicationContext context,
        ComponentPostProcessor processor,
        @Nullable ColdStandby coldStandby,
        ClusterState cluster,
        Supplier<Mastership> mastership,
        Duration timeout,
        Duration startTimeout,
        LongSupplier nanoTime) {

    /** Returns the instance of a component, and creates the instance if necessary. */
    Object instance(String name) {
        return coldStandby != null && coldStandby.contains(name)
                ? Objects.requireNonNull(coldStandby.getOrCreate(name))
                : context.getBean(name);
    }

    /** Returns when a stop that starts now interrupts the invocations. Half of the timeout remains for the tasks and for stop(). */
    long stopDeadline() {
        return nanoTime.getAsLong() + timeout.toNanos() / 2;
    }
}

package org.hatask.internal.component;

import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Mastership;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The services that components need from their node.
 *
 * @param instances returns the instance of a bean by name, or null for a lazy bean of cold standby that does not exist yet
 * @param mastership resolved lazily, because the election notifies the components
 * @param timeout how long a component may take to stop, or to start before the status reports the component
 * @param startTimeout after this time, a start or a check is interrupted and counts as a failure
 */
public record ComponentHost(
        ConfigurableApplicationContext context,
        MarkedBeans marked,
        Function<String, @Nullable Object> instances,
        ClusterState cluster,
        Supplier<Mastership> mastership,
        Duration timeout,
        Duration startTimeout,
        LongSupplier nanoTime) {}

package org.hatask.internal.autoconfigure.store;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.intercept.TaskImports;
import org.hatask.internal.node.Topology;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.util.StringUtils;

/** Refuses the properties that do not suit a client, which is an application that imports its tasks, before it opens any store. */
public final class ClientCheck {

    private ClientCheck() {}

    /** Throws a {@link ConfigurationException} for the first such property of a client. */
    public static void check(HaProperties properties, ApplicationContext context) {
        if (!TaskImports.isClient(context)) {
            return;
        }
        if (!properties.standalone() && !StringUtils.hasText(properties.cluster())) {
            throw new ConfigurationException(
                    "The application has @ImportHaTasks, but ha.cluster is not set. It would form a cluster of its own,"
                            + " in which no node executes the tasks.",
                    "Set ha.cluster to the cluster name of the executing application. By default, that is its"
                            + " spring.application.name.");
        }
        // The bound record cannot tell the value true from its default.
        if (Binder.get(context.getEnvironment())
                .bind("ha.node.accepts-tasks", Boolean.class)
                .orElseGet(() -> false)) {
            throw new ConfigurationException(
                    "The application has @ImportHaTasks and ha.node.accepts-tasks=true, but a client executes no tasks.",
                    "Remove the property. To execute the tasks, add a bean for each imported interface.");
        }
        if (properties.topology() != Topology.CLUSTER) {
            throw new ConfigurationException(
                    "The application has @ImportHaTasks and ha.topology=" + HaProperties.name(properties.topology())
                            + ", but clients exist only in the topology cluster.",
                    "Remove ha.topology from this application and from the one that executes the tasks.");
        }
    }
}

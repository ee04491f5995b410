package org.hatask.internal.definition;

import java.time.Duration;
import java.util.Set;
import org.hatask.Delivery;
import org.hatask.internal.cluster.Node;

/**
 * The settings of a task on this node: its {@code @HaTask} annotation, with the configuration and the defaults applied.
 *
 * <p>A <em>durable task</em> is a call that is stored before execution; any other call is <em>direct</em>. A
 * <em>run</em> is a durable task or an execution that a schedule starts. A scheduled task can have both direct calls and runs.
 *
 * @param name the name of the task in the cluster
 * @param signature the method and its types
 * @param delivery whether a call is direct or durable
 * @param placement which node executes the task
 * @param flow when the task may start
 * @param retry whether the task runs again
 * @param direct the settings of direct calls
 * @param stored the settings of runs
 * @param schedule the declared schedule
 */
public record TaskDefinition(
        String name,
        Signature signature,
        Delivery delivery,
        Placement placement,
        FlowSettings flow,
        RetrySettings retry,
        DirectSettings direct,
        StoredSettings stored,
        ScheduleSettings schedule) {

    /** Stands for no time limit: 146 years, which can be added to {@link System#nanoTime()} and still be compared. */
    public static final Duration NO_LIMIT = Duration.ofNanos(Long.MAX_VALUE / 2);

    /** A task with at least this timeout is called too rarely to measure a node's health by the rate of slow calls. */
    public static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

    /** Starts the name of the bean for an imported interface. The name of the interface follows. */
    public static final String IMPORT_PREFIX = "haImport:";

    /** Returns whether this node only calls the task, which another application executes. */
    public boolean isImported() {
        return signature.beanName().startsWith(IMPORT_PREFIX);
    }

    /** Returns the labels that a member lacks for this task, by the requirements of that member's application version. */
    public Set<String> labelsMissingOn(Node node) {
        return node.missingLabels().ofTask(name);
    }

    /** Returns whether a call is stored before execution. */
    public boolean isDurable() {
        return delivery == Delivery.DURABLE;
    }

    /** Returns whether the task has a schedule that is not disabled. Always false for a definition from outside the registry. */
    public boolean hasSchedule() {
        return !schedule.timings().isEmpty();
    }

    /** Returns whether the task uses the task store, as a durable task or for its schedule. */
    public boolean isStored() {
        return isDurable() || hasSchedule();
    }

    /** Compares by name, because a registry has one definition for each name. */
    @Override
    public boolean equals(Object other) {
        return other instanceof TaskDefinition that && name.equals(that.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /** Returns the name, for messages. */
    @Override
    public String toString() {
        return name;
    }
}

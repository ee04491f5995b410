package org.hatask.internal.cluster;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.net.URI;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Describes one running application. Each node publishes this description in the coordination store, which makes the node a member of the
 * cluster. A link is the connection over which one node calls the tasks of another.
 *
 * @param id the name of the node, which may survive a restart
 * @param incarnation a random value that identifies one run of the process
 * @param uri the address of the node's web application; only the host if the node has no web server
 * @param state whether the node is up, stopping or drained
 * @param masterEligible whether the node may become master
 * @param acceptsTasks false if the node only dispatches calls
 * @param weight the node's share of the work relative to other nodes; from 1 to {@link #MAX_WEIGHT}
 * @param zone the node's availability zone, or null
 * @param startedAt when the process started, on the node's own clock
 * @param tasks the node's tasks, see {@link NodeTasks}; null if the record has no list, in which case only a call reveals whether the node
 *     has a task
 * @param slots for each task whose calls wait at their caller, how many calls the node runs at once
 * @param version the version of the application, or null; decides which node's schedule settings apply
 * @param links the directions in which the node uses links
 * @param linkUri the address of the node's link port, with the scheme {@code tls}; null if the node has no such port
 * @param linkFingerprint the SHA-256 of the self-signed certificate of the link port, as 64 hexadecimal digits; null if the node has no
 *     such port, or uses {@code ha.link.ssl.bundle}
 * @param labels the labels from {@code ha.node.labels}
 * @param missingLabels the labels that the node lacks for its tasks and groups
 * @param limits the limits that the node declares for its stored tasks
 * @param components the node's {@code @MasterOnly} beans
 * @param hasTaskStore false if the node runs its schedules from the coordination store
 * @param schedulingOff true if Spring's scheduling is not enabled, so that the node schedules none of its {@code @Scheduled} tasks
 * @param marks the evidence that the node should get less work
 * @param work how the node's tasks have ended
 * @param alerts the severity of each alert that the chat has accepted and whose end this node will send, by the id of its concern
 */
public record Node(
        String id,
        String incarnation,
        URI uri,
        NodeState state,
        boolean masterEligible,
        boolean acceptsTasks,
        int weight,
        @Nullable String zone,
        Instant startedAt,
        @Nullable Map<String, Integer> tasks,
        Map<String, Integer> slots,
        @Nullable String version,
        NodeLinks links,
        @Nullable URI linkUri,
        @Nullable String linkFingerprint,
        Set<String> labels,
        MissingLabels missingLabels,
        List<TaskLimit> limits,
        NodeComponents components,
        boolean hasTaskStore,
        boolean schedulingOff,
        NodeMarks marks,
        WorkReport work,
        Map<String, String> alerts) {

    /** Limits the list that Spring Cloud LoadBalancer builds for each weighted call, with an entry for each unit of weight. */
    public static final int MAX_WEIGHT = 100;

    /** Is the same order on all nodes, even if their clocks differ. */
    public static final Comparator<Node> OLDEST_FIRST =
            Comparator.comparing(Node::startedAt).thenComparing(Node::id);

    public Node {
        // A stored record may lack these fields.
        links = Objects.requireNonNullElse(links, NodeLinks.BOTH);
        missingLabels = Objects.requireNonNullElse(missingLabels, MissingLabels.NONE);
        components = Objects.requireNonNullElse(components, NodeComponents.NONE);
        marks = Objects.requireNonNullElse(marks, NodeMarks.NONE);
        work = Objects.requireNonNullElse(work, WorkReport.NONE);
        limits = limits == null ? List.of() : List.copyOf(limits);
        // Sorted, so that equal nodes serialize to equal bytes.
        labels = labels == null ? Set.of() : Collections.unmodifiableSet(new TreeSet<>(labels));
        tasks = tasks == null ? null : Collections.unmodifiableMap(new TreeMap<>(tasks));
        slots = slots == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(slots));
        alerts = alerts == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(alerts));
    }

    /** Returns whether both nodes have the same id and the same incarnation. */
    public boolean isSameProcessAs(Node other) {
        return id.equals(other.id) && incarnation.equals(other.incarnation);
    }

    /** Returns whether other nodes can open a link to this node. */
    public boolean acceptsLinks() {
        return links == NodeLinks.BOTH;
    }

    /** Returns the address that other nodes dial. Nodes that are linked in memory have no link port, and use {@link #uri}. */
    public URI linkAddress() {
        return linkUri != null ? linkUri : uri;
    }

    /** Returns whether this node may open a link to the target. */
    public boolean canDial(Node target) {
        return links != NodeLinks.NONE && target.acceptsLinks();
    }

    /** Returns whether a direct call of this node can get to the target, which may be this node. */
    public boolean canCall(Node target) {
        return canDial(target) || isSameProcessAs(target);
    }

    /** Returns whether this node accepts no tasks, and has neither a web server nor a link port, like a one-off command. */
    public boolean runsAsCommand() {
        return !acceptsTasks && !acceptsLinks() && uri.getPort() < 0;
    }

    /** Returns whether this node neither accepts nor has tasks, like an application that imports the tasks of another. */
    @JsonIgnore
    public boolean isClient() {
        return !acceptsTasks && tasks != null && tasks.isEmpty();
    }

    /** Returns whether the shutdown of this node has begun. */
    public boolean stops() {
        return state == NodeState.DRAINING;
    }

    /** Returns whether tasks may be sent to this node. */
    public boolean canReceiveTasks() {
        return acceptsTasks && state == NodeState.UP;
    }

    /**
     * Checks whether this node can execute a task.
     *
     * @return the reason why not, as a phrase that follows the node's name; empty if the node has the task or has no task list
     */
    public Optional<String> findIncompatibility(String taskName, String signature) {
        if (tasks == null) {
            return Optional.empty();
        }
        Integer hash = tasks.get(taskName);
        if (hash == null) {
            return Optional.of("has no such task");
        }
        return hash == signature.hashCode() ? Optional.empty() : Optional.of("has another signature");
    }

    /** Returns whether the node has a task of this name, or its tasks are unknown. */
    public boolean mayHaveTask(String taskName) {
        return tasks == null || tasks.containsKey(taskName);
    }

    /** Returns how many direct calls of the task the node runs at once, or 0 if callers send the node any number of calls. */
    public int slotsOf(String taskName) {
        Integer count = slots.get(taskName);
        return count == null ? 0 : count;
    }

    public Node withState(NodeState newState) {
        return with(copy -> copy.state = newState);
    }

    public Node withTasks(@Nullable Map<String, Integer> newTasks) {
        return with(copy -> copy.tasks = newTasks);
    }

    public Node withSlots(Map<String, Integer> newSlots) {
        return with(copy -> copy.slots = newSlots);
    }

    public Node withLinks(NodeLinks newLinks) {
        return with(copy -> copy.links = newLinks);
    }

    public Node withLabels(Set<String> newLabels) {
        return with(copy -> copy.labels = newLabels);
    }

    public Node withMissingLabels(MissingLabels newMissingLabels) {
        return with(copy -> copy.missingLabels = newMissingLabels);
    }

    public Node withLimits(List<TaskLimit> newLimits) {
        return with(copy -> copy.limits = newLimits);
    }

    public Node withComponents(NodeComponents newComponents) {
        return with(copy -> copy.components = newComponents);
    }

    public Node withTaskStore(boolean present) {
        return with(copy -> copy.hasTaskStore = present);
    }

    public Node withMarks(NodeMarks newMarks) {
        return with(copy -> copy.marks = newMarks);
    }

    public Node withWork(WorkReport newWork) {
        return with(copy -> copy.work = newWork);
    }

    public Node withAlerts(Map<String, String> newAlerts) {
        return with(copy -> copy.alerts = newAlerts);
    }

    public Node withLinkUri(@Nullable URI newLinkUri) {
        return with(copy -> copy.linkUri = newLinkUri);
    }

    public Node withLinkFingerprint(@Nullable String newFingerprint) {
        return with(copy -> copy.linkFingerprint = newFingerprint);
    }

    public Node withSchedulingOff(boolean off) {
        return with(copy -> copy.schedulingOff = off);
    }

    private Node with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new Node(
                id,
                incarnation,
                uri,
                copy.state,
                masterEligible,
                acceptsTasks,
                weight,
                zone,
                startedAt,
                copy.tasks,
                copy.slots,
                version,
                copy.links,
                copy.linkUri,
                copy.linkFingerprint,
                copy.labels,
                copy.missingLabels,
                copy.limits,
                copy.components,
                copy.hasTaskStore,
                copy.schedulingOff,
                copy.marks,
                copy.work,
                copy.alerts);
    }

    /** The values that a {@code with} method can replace. */
    private final class Copy {
        private NodeState state = state();
        private @Nullable Map<String, Integer> tasks = tasks();
        private Map<String, Integer> slots = slots();
        private NodeLinks links = links();
        private @Nullable URI linkUri = linkUri();
        private @Nullable String linkFingerprint = linkFingerprint();
        private Set<String> labels = labels();
        private MissingLabels missingLabels = missingLabels();
        private List<TaskLimit> limits = limits();
        private NodeComponents components = components();
        private boolean hasTaskStore = hasTaskStore();
        private boolean schedulingOff = schedulingOff();
        private NodeMarks marks = marks();
        private WorkReport work = work();
        private Map<String, String> alerts = alerts();
    }

    /** Returns the node without an operator's drain, as the node publishes itself. */
    public Node undrained() {
        return state == NodeState.DRAINED ? withState(NodeState.UP) : this;
    }

    /** Returns whether this node may become master now. */
    public boolean mayBecomeMaster() {
        return masterEligible && canReceiveTasks();
    }

    /** Returns the id and the address, for messages. */
    @Override
    public String toString() {
        return id + " (" + uri + ")";
    }
}

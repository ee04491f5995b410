package org.hatask.internal.actuator.status;

import java.time.Instant;
import java.util.Set;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * A concern as a {@link Check} has found it. {@link HaReport.Concern} is its form in the JSON, and describes the common components.
 *
 * @param cause tells the findings of one runbook apart
 * @param name the role, labels or group that tells the findings of one cause apart, or null
 * @param blocks the categories of tasks that cannot run
 */
public record Finding(
        Runbook runbook,
        Cause cause,
        @Nullable String name,
        Severity severity,
        @Nullable String node,
        @Nullable Subject subject,
        String text,
        @Nullable Instant since,
        @Nullable String remedy,
        Set<TaskCategory> blocks) {

    /** How many characters of an error message or another text of the application a finding shows. */
    static final int MAX_QUOTE_LENGTH = 200;

    /** The causes that share a runbook with another one. */
    public enum Cause {
        /** The only or the usual cause of the runbook. */
        GENERAL,
        /** The finding is about groups, and not about the whole cluster. */
        GROUP,
        /** No node has the role of durable or scheduled tasks. */
        STORED_ROLE,
        MISSING_LABEL,
        /** No node has a task that this client imports. */
        MISSING_IMPORT,
        /** No available node may run the work. */
        NO_WORKER,
        /** Only the direct calls of this node cannot reach the node. */
        OWN_CALLS,
        /** This node has found stored work that it cannot read. Other nodes may be able to read it. */
        UNREADABLE,
        STOPPING,
        /** The node is unfit. */
        MARK,
        MANY_NODES,
        STANDBY
    }

    static Finding of(
            Severity severity,
            Runbook runbook,
            @Nullable String node,
            String text,
            @Nullable Instant since,
            @Nullable String remedy) {
        return new Finding(runbook, Cause.GENERAL, null, severity, node, null, text, since, remedy, Set.of());
    }

    static Finding critical(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, String remedy) {
        return of(Severity.CRITICAL, runbook, node, text, since, remedy);
    }

    static Finding warning(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, @Nullable String remedy) {
        return of(Severity.WARNING, runbook, node, text, since, remedy);
    }

    /** Creates a warning that names no node, and whose start is not known. */
    static Finding warning(Runbook runbook, String text, @Nullable String remedy) {
        return warning(runbook, null, text, null, remedy);
    }

    static Finding info(Runbook runbook, String node, String text, @Nullable Instant since) {
        return of(Severity.INFO, runbook, node, text, since, null);
    }

    /** Shortens a text of the application to one line. */
    static String quote(String text) {
        return OneLine.of(text, MAX_QUOTE_LENGTH);
    }

    Finding causedBy(Cause cause) {
        return new Finding(runbook, cause, name, severity, node, subject, text, since, remedy, blocks);
    }

    Finding named(String name) {
        return new Finding(runbook, cause, name, severity, node, subject, text, since, remedy, blocks);
    }

    Finding about(@Nullable Subject subject) {
        return new Finding(runbook, cause, name, severity, node, subject, text, since, remedy, blocks);
    }

    Finding blocking(Set<TaskCategory> blocks) {
        return new Finding(runbook, cause, name, severity, node, subject, text, since, remedy, blocks);
    }

    /** Returns the finding as one that needs no action and blocks nothing. */
    Finding asInfo() {
        return new Finding(runbook, cause, name, Severity.INFO, node, subject, text, since, null, Set.of());
    }

    Finding startedAt(Instant since) {
        return new Finding(runbook, cause, name, severity, node, subject, text, since, remedy, blocks);
    }

    /**
     * Returns what identifies the concern on all nodes. The id contains no example, such as one run, schedule or batch, because the
     * examples change while a fault lasts. So several findings can have the same id.
     */
    public String id() {
        String component = subject == null ? null : subject.component();
        // These faults can move from node to node with their work.
        String faultyNode = switch (runbook) {
            case NO_MASTER, TASK_FAILING, LONG_RUN, COMPONENT_FAILED -> null;
            default -> node;
        };
        return runbook.anchor() + " " + cause + " " + name + " " + faultyNode + " " + task() + " " + component;
    }

    /** Returns the {@link #id} of the concern that the task is failing. */
    public static String idOfFailingTask(String task) {
        return warning(Runbook.TASK_FAILING, "", null)
                .about(Subject.ofTask(task, null))
                .id();
    }

    /** Returns the name of the affected task, or null. */
    public @Nullable String task() {
        return subject == null ? null : subject.task();
    }

    /** Returns the text, preceded by the node if there is one. */
    public String textWithNode() {
        return node == null ? text : node + " " + text;
    }

    /** Returns whether some work waits or fails, so that the summary must not say that all tasks can run. */
    boolean holdsUpWork() {
        // After a failure of the standby, the former primary may be working again.
        return cause != Cause.STANDBY
                && (severity != Severity.INFO || (runbook != Runbook.TASK_FAILING && cause != Cause.UNREADABLE))
                && runbook.has(Runbook.Trait.HOLDS_UP_WORK);
    }

    /** Returns whether this is an own concern of the reporting node. A missing master is a concern of the cluster, whichever node it names. */
    public boolean isOwn(String self) {
        return runbook.isOwn() || (self.equals(node) && runbook != Runbook.NO_MASTER);
    }

    /** Returns whether the finding depends only on the stores and on the declared tasks, and not on what this node has observed. */
    public boolean isSameOnAllNodes() {
        return runbook.has(Runbook.Trait.FROM_STORES)
                && switch (runbook) {
                    case NO_MASTER -> node == null; // A master that is named may be unreachable only from this node.
                    // Direct calls need the links of this node, and only this node knows whether its calls fail.
                    // Clients with other imports have the same empty list of tasks.
                    case NO_NODE_FOR_TASKS ->
                        cause != Cause.GENERAL && cause != Cause.NO_WORKER && cause != Cause.MISSING_IMPORT;
                    case DURABLE_TASKS_WITHOUT_NODE -> cause != Cause.UNREADABLE;
                    case LONG_RUN ->
                        subject != null && subject.taskId() != null; // Other runs are not in the task store.
                    default -> true;
                };
    }

    HaReport.Concern toConcern() {
        return new HaReport.Concern(severity, node, text, since, remedy, runbook.anchor(), subject);
    }
}

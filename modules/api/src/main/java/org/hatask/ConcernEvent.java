package org.hatask;

import java.time.Instant;
import org.hatask.internal.value.Events;
import org.jspecify.annotations.Nullable;

/**
 * Reports the start or the end of a <em>concern</em>, which is an entry of {@code concerns} in {@code /actuator/ha/status}. A
 * change of the severity is reported like a start, and a change of the text is not reported. Entries that differ only in an
 * example, such as a run, a schedule or a batch, are one concern. The event then describes one of these entries.
 *
 * <p>Each node checks its own status every five seconds, and publishes the events on that node only. So several nodes usually
 * report the same concern, and a shorter concern may be missed. A node that stops does not end its concerns. The events need
 * Spring Boot's actuator on the class path.
 */
public interface ConcernEvent extends HaEvent {

    /** Returns an opaque id, which is the same for the start and the end of a concern, on all nodes, and if the concern returns. */
    String id();

    /** Returns whether the concern has ended, or its evidence has expired. The other methods then return its last values. */
    boolean ended();

    /** Returns how urgent the concern is. */
    Severity severity();

    /** Returns the id of the affected node, or null. */
    @Nullable
    String node();

    /** Returns the description. If there is a {@link #node()}, this is the rest of a sentence that starts with the node's id. */
    String text();

    /** Returns the start of the concern. Nodes may report different times. */
    Instant since();

    /** Returns what an operator can do, or null. */
    @Nullable
    String remedy();

    /** Returns the anchor of the section in {@code docs/operations.md} that describes the concern, such as {@code no-master}. */
    String runbook();

    /** Returns the name of the affected task, or null. */
    @Nullable
    String task();

    /** Returns the id of the affected durable task or scheduled run, or null. */
    @Nullable
    String taskId();

    /** Returns the id of the affected schedule of the task, which is empty for {@code @Scheduled}, or null. */
    @Nullable
    String scheduleId();

    /** Returns the id of the affected batch, or null. */
    @Nullable
    String batchId();

    /** Returns the name of the affected {@link MasterOnly} bean, or null. */
    @Nullable
    String component();

    /** Creates an event for a unit test of a listener. The event has no remedy, task, batch or component. */
    static ConcernEvent of(
            String id,
            boolean ended,
            Severity severity,
            @Nullable String node,
            String text,
            Instant since,
            String runbook) {
        return new Events.Concern(id, ended, severity, node, text, since, null, runbook, null, null, null, null, null);
    }

    /** Classifies a concern by its urgency. */
    public enum Severity {
        /** The condition needs no action, such as a drained node. */
        INFO,
        /** A problem needs attention. */
        WARNING,
        /** A problem prevents tasks from running. */
        CRITICAL
    }
}

package org.hatask.internal.actuator.status;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.hatask.ConcernEvent;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.value.Events;

/** Publishes the differences between the findings of consecutive evaluations. The thread of {@link OutageLog} owns the state. */
public final class ConcernEvents {

    private final Consumer<? super ConcernEvent> publisher;
    private Map<String, Finding> findingsById = Map.of();

    /** @param publisher must neither block nor throw */
    public ConcernEvents(Consumer<? super ConcernEvent> publisher) {
        this.publisher = publisher;
    }

    void publishChanges(Status status) {
        Map<String, Finding> before = findingsById;
        findingsById = new LinkedHashMap<>();
        status.findings().forEach(finding -> findingsById.putIfAbsent(finding.id(), finding));
        if (!status.isComplete()) {
            before.forEach(findingsById::putIfAbsent); // A concern that this node no longer reports may still last.
        }
        // Starts come first, so that a listener sees no healthy moment when one concern replaces another.
        findingsById.forEach((id, finding) -> {
            Finding previous = before.get(id);
            if (previous == null || previous.severity() != finding.severity()) {
                publish(finding, false);
            }
        });
        before.forEach((id, finding) -> {
            if (!findingsById.containsKey(id)) {
                publish(finding, true);
            }
        });
    }

    private void publish(Finding finding, boolean ended) {
        Subject subject = Objects.requireNonNullElse(finding.subject(), Subject.NONE);
        publisher.accept(new Events.Concern(
                finding.id(),
                ended,
                ConcernEvent.Severity.valueOf(finding.severity().name()),
                finding.node(),
                finding.text(),
                Objects.requireNonNull(finding.since()),
                finding.remedy(),
                finding.runbook().anchor(),
                subject.task(),
                subject.taskId(),
                subject.scheduleId(),
                subject.batchId(),
                subject.component()));
    }
}

package org.hatask.internal.actuator;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.hatask.ConcernEvent;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.HaReport.Subject;
import org.hatask.internal.value.Events;

/** Publishes the differences between the concerns of consecutive checks. The thread of {@link OutageLog} owns the state. */
final class ConcernEvents {

    private final Consumer<? super ConcernEvent> publisher;
    private Map<String, Concern> concernsById = Map.of();

    /** @param publisher must neither block nor throw */
    ConcernEvents(Consumer<? super ConcernEvent> publisher) {
        this.publisher = publisher;
    }

    /** @param concerns all current concerns with their start times, most severe first */
    void publishChanges(List<Concern> concerns) {
        Map<String, Concern> before = concernsById;
        concernsById = new LinkedHashMap<>();
        concerns.forEach(concern -> concernsById.putIfAbsent(concern.id(), concern));
        // Starts come first, so that a listener sees no healthy moment when one concern replaces another.
        concernsById.forEach((id, concern) -> {
            Concern previous = before.get(id);
            if (previous == null || previous.severity() != concern.severity()) {
                publisher.accept(toEvent(concern, false));
            }
        });
        before.forEach((id, concern) -> {
            if (!concernsById.containsKey(id)) {
                publisher.accept(toEvent(concern, true));
            }
        });
    }

    private static ConcernEvent toEvent(Concern concern, boolean ended) {
        Subject subject = Objects.requireNonNullElse(concern.subject(), Subject.NONE);
        return new Events.Concern(
                concern.id(),
                ended,
                ConcernEvent.Severity.valueOf(concern.severity().name()),
                concern.node(),
                concern.text(),
                Objects.requireNonNull(concern.since()),
                concern.remedy(),
                concern.runbook(),
                subject.task(),
                subject.taskId(),
                subject.scheduleId(),
                subject.batchId(),
                subject.component());
    }
}

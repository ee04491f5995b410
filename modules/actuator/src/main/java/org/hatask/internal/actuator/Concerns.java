package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.HaReport.Severity;
import org.hatask.internal.actuator.HaReport.Subject;
import org.hatask.internal.actuator.HaReport.TaskCategory;
import org.jspecify.annotations.Nullable;

/** Collects the result of one evaluation of the status: the concerns, and which tasks can run. Not thread-safe. */
final class Concerns {

    /** How many characters of an error message a concern shows. */
    static final int MAX_ERROR_LENGTH = 200;

    private final Map<TaskCategory, Boolean> canRun = new EnumMap<>(TaskCategory.class);
    private final List<Concern> concerns = new ArrayList<>();

    Map<TaskCategory, Boolean> canRun() {
        return canRun;
    }

    List<Concern> all() {
        return concerns;
    }

    void add(Concern concern) {
        concerns.add(concern);
    }

    /**
     * Records that the application has tasks of this category.
     *
     * @param problem a reason why these tasks cannot run, or null
     */
    void recordAvailability(TaskCategory category, @Nullable Concern problem) {
        canRun.merge(category, problem == null, Boolean::logicalAnd);
        if (problem != null) {
            concerns.add(problem);
        }
    }

    static Concern critical(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, String remedy) {
        return new Concern(Severity.CRITICAL, node, text, since, remedy, runbook.anchor());
    }

    void warn(Runbook runbook, @Nullable String node, String text, @Nullable Instant since, @Nullable String remedy) {
        concerns.add(new Concern(Severity.WARNING, node, text, since, remedy, runbook.anchor()));
    }

    void warnAbout(
            Subject subject,
            Runbook runbook,
            @Nullable String node,
            String text,
            @Nullable Instant since,
            String remedy) {
        concerns.add(new Concern(Severity.WARNING, node, text, since, remedy, runbook.anchor(), subject));
    }

    void inform(String node, String text, @Nullable Instant since) {
        concerns.add(new Concern(Severity.INFO, node, text, since, null, Runbook.NODE_DRAINED.anchor()));
    }
}

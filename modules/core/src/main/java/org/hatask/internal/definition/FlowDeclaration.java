package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.util.Set;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.TaskOverride.LimitProperties;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** Reads and validates the priority, the limit and the slots of one task. {@link DeclaredLimits} makes the checks that involve several tasks. */
record FlowDeclaration(TaskMethod task) {

    private static final int MAX_NAME_LENGTH = 100;
    private static final int MAX_SLOTS = 100_000;

    FlowSettings read(Role role) {
        HaTask annotation = task.annotation();
        TaskOverride override = task.override();
        int priority = requireNonNullElse(override.priority(), annotation.priority());
        if (priority < -FlowSettings.MAX_PRIORITY || priority > FlowSettings.MAX_PRIORITY) {
            throw invalidValue(
                    "priority",
                    priority,
                    "Use a value between " + -FlowSettings.MAX_PRIORITY + " and " + FlowSettings.MAX_PRIORITY
                            + ", in the annotation or with " + property("priority") + ".");
        }
        TaskLimit limit = limit();
        int slots = requireNonNullElse(override.slots(), annotation.slots());
        task.check("slots", slots, slots >= 0 && slots <= MAX_SLOTS, "between 0 and " + MAX_SLOTS);
        FlowSettings flow = new FlowSettings(priority, limit, task.keyParameter(), slots);
        if (limit != null || priority != 0) {
            task.refuseForAllNodes(
                    role == Role.ALL,
                    "has a limit or a priority, although its calls never wait for each other",
                    "Remove the limit and the priority");
            if (!task.isDurableOrScheduled()) {
                checkForDirectCalls(flow, role);
            }
        }
        return flow;
    }

    @Nullable
    TaskLimit limit() {
        Limit declared = task.annotation().limit();
        LimitProperties configured = requireNonNullElse(task.override().limit(), LimitProperties.NONE);
        String name = configured.name() != null ? configured.name() : task.resolve(declared.name());
        int concurrency = declared.concurrency();
        Rate rate = rate(task.resolve(declared.rate()));
        boolean perKey = declared.perKey();
        boolean ordered = declared.ordered();
        if (name.length() > MAX_NAME_LENGTH || !OneLine.isClean(name)) {
            throw invalidValue(
                    "limit.name",
                    OneLine.of(name),
                    "Use up to " + MAX_NAME_LENGTH + " visible characters, in the annotation or with "
                            + property("limit.name") + ".");
        }
        if (concurrency < 0) {
            throw invalidValue("limit.concurrency", concurrency, "Use at least 1, or 0 for no limit.");
        }
        return name.isBlank() && concurrency == 0 && rate == null && !perKey && !ordered
                ? null
                : new TaskLimit(
                        name.isBlank() ? task.name() : name, Set.of(task.name()), concurrency, rate, perKey, ordered);
    }

    private @Nullable Rate rate(String text) {
        try {
            return text.isBlank() ? null : Rates.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalidValue("limit.rate", text, String.valueOf(e.getMessage()));
        }
    }

    /** Rejects the settings that have no effect on direct calls. */
    private void checkForDirectCalls(FlowSettings flow, Role role) {
        TaskLimit limit = flow.limit();
        if (flow.priority() != 0
                || limit == null
                || !new TaskLimit(limit.name(), Set.of(task.name()), 0, null, false, true).equals(limit)) {
            throw task.invalid(
                    "has a limit or a priority, but its calls are direct and cannot wait in the task store.",
                    "Set delivery = DURABLE, or remove the limit and the priority."
                            + " Only ordered = true, with or without a name, applies to direct calls.");
        }
        if (role != Role.MASTER) {
            throw task.invalid(
                    "is ordered and has the role " + role + ", so direct calls of one key may run on different nodes.",
                    "Set role = MASTER (or " + property("role") + "), or set delivery = DURABLE.");
        }
        if (!flow.isKeyed()) {
            throw task.invalid(
                    "is ordered but has no key parameter.",
                    "Annotate the key parameter with @TaskKey, or remove ordered = true.");
        }
    }

    private InvalidTaskException invalidValue(String attribute, Object value, String remedy) {
        return task.invalid("has " + attribute + " = '" + value + "'.", remedy);
    }

    private String property(String attribute) {
        return "ha.tasks.\"[" + task.name() + "]\"." + attribute;
    }
}

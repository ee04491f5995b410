package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.internal.actuator.HaReport.ComponentInfo;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.NodeStatistics.ComponentOnNode;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Combines the states of the {@code @MasterOnly} beans (the <em>components</em>) on several nodes with the masterships that
 * these beans follow. Each instance creates one report on one thread.
 */
final class ComponentReporter {

    private static final Set<String> WITHOUT_CONCERN = Set.of("RUNNING", "UNKNOWN");

    private final StatusInput input;

    /** The states by component name and node id. */
    private final Map<String, Map<String, ComponentOnNode>> states = new TreeMap<>();

    ComponentReporter(StatusInput input) {
        this.input = input;
        input.components()
                .forEach((node, components) -> components.forEach(
                        component -> states.computeIfAbsent(component.name(), name -> new TreeMap<>())
                                .put(node, component)));
    }

    /** The master that should run a component, or the period without such a master. */
    private record Holder(@Nullable String node, @Nullable Long epoch, Instant since) {}

    List<ComponentInfo> components() {
        return states.keySet().stream().map(this::component).toList();
    }

    private ComponentInfo component(String name) {
        Map<String, ComponentOnNode> byNode = states.getOrDefault(name, Map.of());
        // Two versions may put a component into different groups. The node that runs the component decides.
        String group = Collections.max(
                        byNode.values(),
                        (a, b) -> Boolean.compare(
                                a.state().equals("RUNNING"), b.state().equals("RUNNING")))
                .group();
        Holder holder = holder(group);
        String node = holder.node();
        ComponentOnNode there = node == null ? null : byNode.get(node);
        String state = node == null ? "NO_MASTER" : input.components().containsKey(node) ? "MISSING" : "UNKNOWN";
        Instant since = holder.since();
        if (there != null) {
            state = there.state();
            since = state.equals("STANDBY") || state.equals("UNKNOWN") ? since : there.since();
        }
        Map<String, String> problems = new TreeMap<>();
        byNode.forEach((id, component) -> {
            if (component.problem() != null) {
                problems.put(id, component.problem());
            }
        });
        return new ComponentInfo(name, group.isEmpty() ? null : group, node, state, holder.epoch(), since, problems);
    }

    private Holder holder(String group) {
        HaReport.MasterInfo master = input.master();
        HaReport.Masterless masterless = input.masterless();
        if (group.isEmpty() && master != null && masterless == null) {
            return new Holder(master.id(), master.epoch(), master.since());
        }
        Instant since = masterless == null ? input.self().since() : masterless.since();
        for (HaReport.GroupInfo known : input.groups()) {
            if (known.name().equals(group) && !known.masters().isEmpty()) {
                HaReport.GroupMaster owner = known.masters().get(0);
                return new Holder(owner.id(), owner.epoch(), owner.since());
            } else if (known.name().equals(group) && known.masterless() != null) {
                since = known.masterless().since();
            }
        }
        return new Holder(null, null, since);
    }

    List<Concern> concerns() {
        return components().stream()
                .flatMap(component -> concerns(component).stream())
                .toList();
    }

    private List<Concern> concerns(ComponentInfo component) {
        List<Concern> concerns = new ArrayList<>();
        boolean isDown = !WITHOUT_CONCERN.contains(component.state());
        states.getOrDefault(component.name(), Map.of()).forEach((node, state) -> {
            if (state.state().equals("STUCK")) {
                concerns.add(warning(
                        component,
                        Runbook.COMPONENT_STUCK,
                        node,
                        "has not stopped component " + state.name() + " in time, so the component may still be working",
                        state.since(),
                        "Take a thread dump, then restart the process"));
            } else if (state.problem() != null && (isDown || node.equals(component.node()))) {
                // A component that fails repeatedly keeps its problem during the short runs in between.
                // The time of a running component is that of its start, and not that of its problem.
                concerns.add(warning(
                        component,
                        Runbook.COMPONENT_FAILED,
                        node,
                        "has a failure in component " + state.name() + ": "
                                + OneLine.of(state.problem(), Concerns.MAX_ERROR_LENGTH),
                        state.state().equals("RUNNING") ? null : state.since(),
                        "Fix the cause in the node's log. The component is tried again automatically"));
            }
        });
        Instant electionAgo = input.now().minus(input.coordination().sessionTimeout());
        if (isDown && concerns.isEmpty() && component.since().isBefore(electionAgo)) {
            String reason =
                    switch (component.state()) {
                        case "NO_MASTER" -> "it has no master";
                        case "MISSING" -> "its master " + component.node() + " has no such bean";
                        default -> "it is " + component.state() + " on " + component.node();
                    };
            concerns.add(warning(
                    component,
                    Runbook.COMPONENT_NOT_RUNNING,
                    null,
                    "Component " + component.name() + " runs on no node: " + reason,
                    component.since(),
                    "Make a node that has the bean its master, and check the log of that node"));
        }
        return concerns;
    }

    private static Concern warning(
            ComponentInfo component,
            Runbook runbook,
            @Nullable String node,
            String text,
            @Nullable Instant since,
            String remedy) {
        HaReport.Subject subject = new HaReport.Subject(null, null, null, null, component.name());
        return new Concern(HaReport.Severity.WARNING, node, text, since, remedy, runbook.anchor(), subject);
    }
}

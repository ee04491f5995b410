package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Placements;
import org.jspecify.annotations.Nullable;

/**
 * The settings that determine which node executes a task.
 *
 * @param role which nodes may execute the task
 * @param group the group whose master executes a {@code MASTER} task; empty for the master of the cluster
 * @param requires the labels that a node needs to execute the task
 * @param offRole how a call on a node without the role is handled
 * @param balance how one of several nodes is chosen
 */
public record Placement(Role role, String group, Set<String> requires, OffRole offRole, BalanceSettings balance) {

    /** The valid names of groups. */
    public static final Pattern GROUP = Pattern.compile("[A-Za-z0-9._-]{1,50}");

    /** Returns whether the role lets an attempt avoid a bad node. */
    public boolean hasChoiceOfNodes() {
        return role == Role.ANY || role == Role.WORKER;
    }

    /** Returns whether a call may go to any node with the role, and so to the one that has a free slot. */
    public boolean takesAnyNode() {
        return hasChoiceOfNodes() && !followsKey();
    }

    /** Returns whether the hash of a key chooses among the nodes with the role. */
    public boolean followsKey() {
        return hasChoiceOfNodes() && balance.strategy() == Balance.CONSISTENT_HASH;
    }

    /**
     * Returns a text that states which master executes this task, and on which all nodes must agree; see {@link
     * Placements#placement}.
     */
    public String text() {
        return role != Role.MASTER
                ? Placements.NO_MASTER
                : Placements.placement(group, group.isEmpty() ? BalanceSettings.NO_KEY : balance.keyParameter());
    }

    /**
     * Reads and checks the placement.
     *
     * @param role the effective role in this cluster's topology
     * @param partitions the configured partition counts, by group; null if the topology has no groups
     */
    static Placement read(
            TaskMethod task,
            Type result,
            Role role,
            Balance defaultBalance,
            @Nullable Map<String, Integer> partitions) {
        if (role == Role.ALL) {
            checkForAllNodes(task);
        }
        String group = group(task, role, partitions);
        OffRole offRole =
                requireNonNullElse(task.override().offRole(), task.annotation().offRole());
        if (offRole == OffRole.SKIP) {
            checkSkippable(task, result);
        }
        checkBalanceHasEffect(task, offRole);
        // In a group with one partition, no parameter selects the partition.
        boolean isPartitioned = partitions != null && partitions.getOrDefault(group, 1) > 1;
        BalanceSettings balance = group.isEmpty()
                ? balance(task, role, offRole, defaultBalance)
                : new BalanceSettings(defaultBalance, isPartitioned ? task.keyParameter() : BalanceSettings.NO_KEY);
        return new Placement(role, group, requires(task), offRole, balance);
    }

    /** Rejects the settings that contradict one direct call on every node. */
    private static void checkForAllNodes(TaskMethod task) {
        task.refuseForAllNodes(
                task.method().getReturnType() != void.class,
                "does not return void, and one call cannot return the results of several nodes",
                "Return void");
        task.refuseForAllNodes(
                task.isDurable(),
                "is durable, and only one node executes a durable task",
                "Call this task as a direct task from a second, durable task");
        task.refuseForAllNodes(
                task.scheduled(), "is scheduled", "Remove @HaTask, so that Spring runs the schedule on every node");
        task.refuseForAllNodes(
                task.ownBalance() != Balance.DEFAULT, "sets balance, although no node is chosen", "Remove balance");
        task.refuseForAllNodes(
                requireNonNullElse(task.override().offRole(), task.annotation().offRole()) != OffRole.FORWARD,
                "sets offRole, which keeps a call on the calling node",
                "Remove offRole");
    }

    /**
     * Returns the task's group, which is a separate mastership whose keys may be divided into partitions with one
     * master each. Returns an empty string for the master of the cluster. An empty group in the configuration
     * overrides the annotation.
     */
    private static String group(TaskMethod task, Role role, @Nullable Map<String, Integer> partitions) {
        String group = task.declaredGroup();
        boolean hasKey = task.keyParameter() != BalanceSettings.NO_KEY;
        if (group.isEmpty()) {
            return group;
        }
        if (role != Role.MASTER) {
            throw task.invalid(
                    "has the group '" + group + "', which requires the role MASTER, but has the role " + role + ".",
                    "Remove the group, or set role = MASTER in the annotation or with ha.tasks.\"[" + task.name()
                            + "]\".role.");
        }
        if (!GROUP.matcher(group).matches()) {
            throw task.invalid(
                    "has the invalid group name '" + group + "'.",
                    "Use up to 50 letters, digits, dots, hyphens and underscores.");
        }
        // This topology has no groups, so the cluster's master executes the task.
        if (partitions == null) {
            return "";
        }
        boolean isStored = task.isDurableOrScheduled();
        if (hasKey && !isStored && !partitions.containsKey(group)) {
            throw task.invalid(
                    "has a parameter with @TaskKey, but the number of partitions of group '" + group + "' is not set.",
                    "Set ha.groups." + group
                            + ".partitions=64, with the same value on every node. Allow several partitions for each node.");
        }
        int partitionCount = partitions.getOrDefault(group, 1);
        if (partitionCount > 1 && (!hasKey || isStored)) {
            throw task.invalid(
                    "has the group '" + group + "' with " + partitionCount + " partitions, but "
                            + (hasKey ? "is durable or scheduled." : "no parameter selects the partition."),
                    hasKey
                            ? "Move the group and the key to a second task with delivery = DIRECT, and call that task from"
                                    + " this method."
                            : "Annotate the key parameter with @TaskKey, or use another group.");
        }
        return group;
    }

    private static void checkSkippable(TaskMethod task, Type result) {
        boolean hasNoResult = result == void.class || result == Void.class || KotlinFunctions.isUnit(result);
        if (!hasNoResult && task.method().getReturnType() != Optional.class) {
            throw task.invalid(
                    "has offRole = SKIP, but a skipped call has no " + result.getTypeName() + " to return.",
                    "Return void, a CompletableFuture<Void> or a Mono<Void>, or use offRole = REJECT. A synchronous"
                            + " method can also return an Optional, which is empty for a skipped call.");
        }
    }

    static Set<String> requires(TaskMethod task) {
        List<String> declared = requireNonNullElse(
                task.override().requires(), List.of(task.annotation().requires()));
        Set<String> labels = Labels.parse(declared.stream().map(task.placeholders()));
        task.check("requires", labels, Labels.areValid(labels), Labels.SYNTAX);
        return labels;
    }

    private static BalanceSettings balance(TaskMethod task, Role role, OffRole offRole, Balance defaultBalance) {
        Balance declared =
                requireNonNullElse(task.override().balance(), task.annotation().balance());
        Balance balance = declared == Balance.DEFAULT ? defaultBalance : declared;
        int keyParameter = task.keyParameter();
        // A task for which no node is chosen needs no key, unless the task itself sets the strategy.
        boolean choosesNode = (role == Role.ANY || role == Role.WORKER) && offRole == OffRole.FORWARD;
        if (balance == Balance.CONSISTENT_HASH
                && keyParameter == BalanceSettings.NO_KEY
                && !task.isDurable()
                && (choosesNode || task.ownBalance() == balance)) {
            throw task.invalid(
                    "is balanced by consistent hash but has no key parameter.",
                    "Annotate the key parameter with @TaskKey, or choose another strategy with"
                            + " @HaTask(balance = …), ha.tasks.\"[" + task.name()
                            + "]\".balance or ha.dispatch.balance.");
        }
        return new BalanceSettings(balance, keyParameter);
    }

    /**
     * Rejects a strategy that the task's own declaration makes useless. The topology does not count, because the same
     * code must start in every topology. A property can take the choice of nodes away without a refusal, or restore it.
     */
    private static void checkBalanceHasEffect(TaskMethod task, OffRole offRole) {
        if (task.isDurable() && task.ownBalance() != Balance.DEFAULT) {
            throw task.invalid(
                    "is a durable task with balance = " + task.ownBalance()
                            + ", but durable tasks are not balanced: each node claims tasks when it has free slots.",
                    "Remove balance from @HaTask (or ha.tasks.\"[" + task.name()
                            + "]\".balance), or remove delivery = DURABLE.");
        }
        HaTask annotation = task.annotation();
        if (!task.isAnnotatedItself() || annotation.balance() == Balance.DEFAULT) {
            return;
        }
        if (annotation.role() == Role.MASTER && task.declaredRole() == Role.MASTER) {
            throw task.invalid(
                    "has balance = " + annotation.balance()
                            + " and role = MASTER, but only the master runs this task, so no node is chosen.",
                    "Remove balance, or choose the role ANY or WORKER. To spread keys over several masters, use a group.");
        }
        if (annotation.offRole() != OffRole.FORWARD && offRole != OffRole.FORWARD) {
            throw task.invalid(
                    "has balance = " + annotation.balance() + " and offRole = " + annotation.offRole()
                            + ", but such a call stays on the calling node, so no node is chosen.",
                    "Remove balance or offRole.");
        }
    }
}

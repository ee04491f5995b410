package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.CommandHandler.Command;
import org.hatask.internal.cluster.GroupCommandHandler;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commands of operators that concern one group. The node that receives one writes it into the assignment, by which the masters go
 * already; so it does not matter whether that node lives on. Thread-safe.
 */
public final class StoreGroupCommandHandler implements GroupCommandHandler {

    private static final Logger log = LoggerFactory.getLogger(StoreGroupCommandHandler.class);
    private static final int MAX_NAME = 200;
    private static final int MAX_TRIES = 20;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    private final StoreGroups groups;
    private final Loop loop;
    private final String clusterName;
    private final Duration patience;

    /** The command cannot be carried out; says why, and what to do. */
    private static final class CommandRefusedException extends RuntimeException {
        CommandRefusedException(String why) {
            super(why, null, false, false);
        }
    }

    /**
     * @param patience how long an order waits to be brought about before it answers that it is under way
     */
    public StoreGroupCommandHandler(StoreGroups groups, String clusterName, Duration patience) {
        this.groups = groups;
        this.loop = groups.store.loop();
        this.clusterName = clusterName;
        this.patience = patience;
    }

    @Override
    public CompletableFuture<OperatorAction> submit(Command command, String target) {
        OperatorAction action =
                OperatorAction.received(command, groups.state.view().self().id(), loop.now());
        String group = OneLine.of(target, MAX_NAME);
        String order = command.kind().name().toLowerCase(Locale.ROOT) + " of " + command.node() + " by " + command.by()
                + (command.why() == null ? "" : " (" + command.why() + ")");
        CompletableFuture<OperatorAction> answer = new CompletableFuture<>();
        loop.execute(() -> attempt(command, action, group, order, MAX_TRIES, answer));
        return answer.completeOnTimeout(
                        action.withResult(
                                CommandResult.UNDER_WAY,
                                "It goes on; /actuator/ha/groups tells how it ends.",
                                loop.now()),
                        patience.toMillis(),
                        TimeUnit.MILLISECONDS)
                .thenApply(ended -> {
                    log.info("[{}] {} for {}: {}, {}", clusterName, order, group, ended.result(), ended.message());
                    return ended;
                });
    }

    private void attempt(
            Command command,
            OperatorAction action,
            String target,
            String order,
            int tries,
            CompletableFuture<OperatorAction> answer) {
        Assignment now = groups.state.view().assignment();
        try {
            Partition partition = partition(now, target, action.kind());
            Assignment next =
                    switch (action.kind()) {
                        case PROMOTE -> promoted(seen(command, now, partition), partition, action.node(), order);
                        case DEMOTE -> demoted(seen(command, now, partition), partition, action.node(), order);
                        case DRAIN, RESUME -> drained(now, partition.group(), action);
                    };
            loop.onResult(groups.write(now, next), done -> {
                if (done) {
                    awaitEnd(action, partition, answer);
                } else if (tries > 1 && !answer.isDone()) {
                    loop.schedule(RETRY_PAUSE, () -> attempt(command, action, target, order, tries - 1, answer));
                } else {
                    answer.complete(action.withResult(
                            CommandResult.FAILED,
                            "It could not be written. Nothing was changed; try again.",
                            loop.now()));
                }
            });
        } catch (CommandRefusedException e) {
            answer.complete(action.withResult(CommandResult.REFUSED, String.valueOf(e.getMessage()), loop.now()));
        }
    }

    private static Partition partition(Assignment now, String target, CommandKind kind) {
        int slash = target.lastIndexOf('/');
        String group = slash < 0 ? target : target.substring(0, slash);
        List<PartitionState> states = now.groups().get(group);
        if (states == null) {
            throw new CommandRefusedException("There is no group '" + group + "'; groups: "
                    + String.join(", ", now.groups().keySet()) + ".");
        }
        boolean ofNode = kind == CommandKind.DRAIN || kind == CommandKind.RESUME;
        if (slash < 0 && (ofNode || states.size() == 1)) {
            return new Partition(group, 0);
        }
        String number = target.substring(slash + 1);
        if (ofNode || slash < 0 || !number.matches("[0-9]{1,5}") || Integer.parseInt(number) >= states.size()) {
            throw new CommandRefusedException("Group " + group + " has " + states.size() + " partitions: "
                    + (ofNode ? "name the group alone." : "name one, such as " + group + "/0."));
        }
        return new Partition(group, Integer.parseInt(number));
    }

    /** The assignment, if the operator has seen the epoch that this partition has there. */
    private static Assignment seen(Command command, Assignment now, Partition partition) {
        Long seen = command.epoch();
        long epoch = now.state(partition).epoch();
        if (seen != null && seen != epoch) {
            throw new CommandRefusedException("The command speaks of epoch " + seen + " and " + partition
                    + " is in epoch " + epoch + ": look at /actuator/ha/groups again before you repeat it.");
        }
        return now;
    }

    private Assignment promoted(Assignment now, Partition partition, String node, String order) {
        Assignment next = groups.assignments.allocator(now).move(partition, node, order);
        if (next == null) {
            throw new CommandRefusedException("Node " + node + " cannot be master of " + partition
                    + ": it is no member, drained, about to stop, or does not have the group.");
        }
        return next;
    }

    private Assignment demoted(Assignment now, Partition partition, String node, String order) {
        Assignment.Leader master = now.state(partition).master();
        if (master == null || !master.nodeId().equals(node)) {
            throw new CommandRefusedException("Node " + node + " is not master of " + partition + "; "
                    + (master == null ? "nobody is." : "that is " + master.nodeId() + "."));
        }
        Assignment next = groups.assignments.allocator(now).move(partition, null, order);
        if (next == null) {
            throw new CommandRefusedException("No other node could be master of " + partition + ".");
        }
        return next;
    }

    private Assignment drained(Assignment now, String group, OperatorAction action) {
        boolean drains = action.kind() == CommandKind.DRAIN;
        if (now.isDrained(group, action.node()) == drains) {
            throw new CommandRefusedException(
                    "Node " + action.node() + (drains ? " is drained already." : " is not drained.")
                            + " This is about group " + group + " alone.");
        }
        if (drains && groups.state.view().member(action.node()).isEmpty()) {
            throw new CommandRefusedException("There is no member " + action.node() + " now.");
        }
        if (drains && !groups.assignments.allocator(now).canAnotherNodeLead(group, action.node())) {
            throw new CommandRefusedException(
                    "No other node could lead group " + group + ": start or resume one first.");
        }
        Map<String, Set<String>> next = new HashMap<>(now.drained());
        Set<String> nodes = new TreeSet<>(next.getOrDefault(group, Set.of()));
        if (drains) {
            nodes.add(action.node());
        } else {
            nodes.remove(action.node());
        }
        next.put(group, nodes);
        next.values().removeIf(Set::isEmpty);
        return now.withDrained(next);
    }

    /** Without a thread. */
    private void awaitEnd(OperatorAction action, Partition partition, CompletableFuture<OperatorAction> answer) {
        ClusterView view = groups.state.view();
        Assignment.Leader master = view.assignment().state(partition).master();
        boolean isMaster = master != null && master.nodeId().equals(action.node());
        boolean isDone =
                switch (action.kind()) {
                    case PROMOTE -> isMaster;
                    case DEMOTE -> !isMaster;
                    case DRAIN, RESUME -> true;
                };
        if (isDone) {
            answer.complete(action.withResult(
                    CommandResult.DONE,
                    action.kind() == CommandKind.PROMOTE || action.kind() == CommandKind.DEMOTE
                            ? (master == null ? "Nobody" : master.nodeId()) + " is master of " + partition + "."
                            : "The order is in force.",
                    loop.now()));
        } else if (!answer.isDone()) {
            loop.onResult(view.changed(), changed -> awaitEnd(action, partition, answer));
        }
    }
}

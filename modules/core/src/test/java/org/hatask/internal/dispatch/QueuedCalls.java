package org.hatask.internal.dispatch;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.balance.AvoidingChooser;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;

/** Passes the calls of one task through a real {@link CallQueue}, round robin, for the tests of the failure detection. */
public final class QueuedCalls {

    /** A call that has got a place. Its permit also frees that place. */
    public record Started(Node node, long deadline, AttemptPermit permit) {}

    private record Waiting(CallQueue.Ticket ticket, long deadline) {}

    private final TaskDefinition task;
    private final NodeHealth health;
    private final NodeChooser chooser;
    private final CallQueue queue;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private int turn;

    public QueuedCalls(TaskDefinition task, NodeHealth health, LongSupplier nanoTime) {
        this.task = task;
        this.health = health;
        this.chooser = new AvoidingChooser(
                (which, key, nodes) -> Optional.of(nodes.get(turn++ % nodes.size())),
                (which, node) -> health.isAvoided(node));
        this.queue = new CallQueue(task.name(), health, nanoTime);
    }

    /** Adds a call. {@link #startNext} must follow. */
    public void add(long now) {
        CallQueue.Ticket ticket = queue.newTicket(1, now, now);
        ticket.hasTurn(Set.of(), now);
        waiting.add(new Waiting(ticket, now + task.direct().timeout().toNanos()));
    }

    public boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Starts the first call that can still finish. Returns null if there is none, or if that call must wait. */
    public Started startNext(List<Node> members, long now) {
        List<Node> admitted = health.admitNodes(members);
        while (!waiting.isEmpty()) {
            Waiting call = waiting.peek();
            List<Node> inTime = call.ticket().inTime(admitted, call.deadline(), now);
            List<Node> withRoom = call.ticket().withRoom(inTime, Set.of(), now);
            if (!inTime.isEmpty() && withRoom.isEmpty()) {
                call.ticket().await(Set.of(), now);
                return null;
            }
            waiting.remove().ticket().leave();
            if (!withRoom.isEmpty()) {
                return start(call, chooser.choose(task, null, withRoom).orElseThrow(), now);
            }
        }
        return null;
    }

    private Started start(Waiting call, Node node, long now) {
        CallQueue.Place place = call.ticket().tryOccupy(node, time -> List.of(), now);
        AttemptPermit permit =
                health.startAttempt(node, new Attempt(task, "q" + turn, 1, 0, call.deadline(), "n1"), place, true, now);
        return new Started(node, call.deadline(), new AttemptPermit() {
            @Override
            public void complete(Outcome outcome, long end) {
                permit.complete(outcome, end);
                place.finish(outcome, end);
            }

            @Override
            public void abandon() {
                throw new UnsupportedOperationException();
            }
        });
    }
}

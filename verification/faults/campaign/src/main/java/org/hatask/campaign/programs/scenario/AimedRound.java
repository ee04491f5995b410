package org.hatask.campaign.programs.scenario;

import java.util.List;
import java.util.stream.Stream;

/**
 * The inputs that bring one situation about. The progress of the cluster decides when they are sent, so their times mean nothing.
 *
 * @param node gets the submissions, and so usually runs their tasks
 * @param commands cancel the submitted tasks, or run them now
 * @param backlog is empty unless the round has a fault that interrupts tasks
 */
public record AimedRound(
        Situation situation,
        String node,
        List<Operation.Submit> submissions,
        List<Operation.Command> commands,
        Backlog backlog) {

    /**
     * Tasks of one name, which has one slot on each node.
     *
     * @param holding fill these slots until their gates open
     * @param waiting queue behind them. The last submission replaces the first one
     */
    public record Backlog(List<Operation.Submit> holding, List<Operation.Submit> waiting) {

        static final Backlog NONE = new Backlog(List.of(), List.of());
    }

    public List<Program> programs() {
        return submissions.stream().map(Operation.Submit::program).toList();
    }

    Stream<Operation> operations() {
        return Stream.of(submissions, commands, backlog.holding(), backlog.waiting())
                .flatMap(List::stream);
    }
}

package org.hatask.campaign.programs.scenario;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * All inputs of one run.
 *
 * @param length the planned time of the random rounds
 * @param operations those of the random rounds, in the order of their times
 * @param faults those of the random rounds, in the order of their times
 */
public record Scenario(
        long seed,
        Duration length,
        List<String> nodes,
        Coordination coordination,
        List<Declaration> declarations,
        List<AimedRound> aimedRounds,
        List<Round> rounds,
        List<Operation> operations,
        List<Fault> faults) {

    public enum Coordination {
        DATABASE,
        /** Keeps the members and the master while the database is away. */
        ZOOKEEPER
    }

    /** Generates the scenario of a seed. */
    public static Scenario of(long seed, Duration length) {
        Dice dice = new Dice(seed);
        List<String> nodes = IntStream.rangeClosed(1, dice.between(2, 3))
                .mapToObj(i -> "n" + i)
                .toList();
        Coordination coordination = dice.oneOf(Coordination.values());
        List<Declaration> declarations = new DeclarationGenerator(dice).generate();
        List<Round> rounds = Round.generate(dice, length, declarations);
        List<Fault> faults = new FaultGenerator(dice, nodes).generate(rounds);
        List<Operation> operations = new OperationGenerator(
                        dice, new Dice(~seed), new Capacity(declarations, nodes.size()))
                .generate(rounds);
        AimedRoundGenerator aimed = new AimedRoundGenerator(dice, nodes);
        List<Declaration> all = Stream.of(declarations, aimed.declarations(), BulkGenerator.declarations())
                .flatMap(List::stream)
                .toList();
        return new Scenario(seed, length, nodes, coordination, all, aimed.generate(), rounds, operations, faults);
    }

    /** Returns the operations and faults of the random rounds, in the order of their times. */
    public List<Planned> plan() {
        return Stream.<Planned>concat(operations.stream(), faults.stream())
                .sorted(Comparator.comparing(Planned::at))
                .toList();
    }

    /** Returns the operations of all rounds. Requests and recordings name an operation by its index in this list. */
    public List<Operation> allOperations() {
        return Stream.concat(operations.stream(), aimedRounds.stream().flatMap(AimedRound::operations))
                .toList();
    }

    public Declaration declaration(String task) {
        return declarations.stream()
                .filter(declaration -> declaration.name().equals(task))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the properties that give the tasks their attributes, as {@code name=value}. */
    public List<String> properties() {
        return declarations.stream()
                .flatMap(declaration -> declaration.properties().stream())
                .distinct()
                .toList();
    }

    public Stream<Operation.Submit> submissions() {
        return allOperations().stream()
                .filter(Operation.Submit.class::isInstance)
                .map(Operation.Submit.class::cast);
    }

    /** Returns all programs, including those that tasks submit. */
    public Stream<Program> programs() {
        return submissions().flatMap(submission -> submission.program().withDescendants());
    }
}

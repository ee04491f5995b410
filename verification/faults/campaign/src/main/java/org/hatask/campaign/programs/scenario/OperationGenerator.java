package org.hatask.campaign.programs.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.hatask.campaign.programs.scenario.Operation.Transaction;

/** Chooses what the clients do, and when. */
final class OperationGenerator {

    private final Dice dice;

    /** Separate, so that the schedules and the bulk tasks do not change the other inputs of the fixed seeds. */
    private final Dice extraDice;

    private final Capacity capacity;
    private final List<Operation> operations = new ArrayList<>();

    OperationGenerator(Dice dice, Dice extraDice, Capacity capacity) {
        this.dice = dice;
        this.extraDice = extraDice;
        this.capacity = capacity;
    }

    List<Operation> generate(List<Round> rounds) {
        rounds.forEach(this::addRound);
        rounds.forEach(this::addChangesOfSchedules);
        rounds.forEach(this::addBulkTasks);
        operations.sort(Comparator.comparing(Operation::at));
        return List.copyOf(operations);
    }

    private void addChangesOfSchedules(Round round) {
        for (Duration at = round.from(); at.compareTo(round.to()) < 0; at = at.plus(extraDice.millis(1, 600))) {
            operations.add(new Operation.ChangeSchedule(
                    at,
                    extraDice.between(0, Operation.ChangeSchedule.SCHEDULES - 1),
                    extraDice.oneOf(Operation.ChangeSchedule.Action.values()),
                    extraDice.between(1, 1000),
                    transaction(extraDice)));
        }
    }

    /** Adds batches, and bursts of tasks that become due together, because a node joins only the tasks of one claim. */
    private void addBulkTasks(Round round) {
        BulkGenerator programs = new BulkGenerator(extraDice, "b" + round.from().toSeconds() + ".");
        for (Duration at = round.from(); at.compareTo(round.to()) < 0; at = at.plus(extraDice.millis(1000, 4000))) {
            if (extraDice.chance(0.5)) {
                addBulkSubmission(at, programs.parent(extraDice.between(5, 25)), Duration.ZERO);
                continue;
            }
            for (int i = extraDice.between(4, 8); i > 0; i--) {
                Program program = programs.item();
                addBulkSubmission(at, program, Duration.ofSeconds(1));
                if (extraDice.chance(0.2)) {
                    Duration later = at.plus(extraDice.millis(900, 1500));
                    operations.add(new Operation.Cancel(later, program.id(), Transaction.NONE));
                }
            }
        }
    }

    private void addBulkSubmission(Duration at, Program program, Duration delay) {
        Transaction transaction = extraDice.chance(0.2) ? transaction(extraDice) : Transaction.NONE;
        operations.add(
                new Operation.Submit(at, program, transaction, delay, 0, Optional.empty(), Optional.empty(), false));
    }

    private void addRound(Round round) {
        ProgramGenerator programs = new ProgramGenerator(dice, round);
        int longestGapMillis = dice.oneOf(100, 200, 400);
        for (Duration at = round.from(); at.compareTo(round.to()) < 0; at = at.plus(dice.millis(0, longestGapMillis))) {
            Program program = programs.generate();
            if (capacity.tryToBook(program, at)) {
                addSubmission(round, at, program);
            }
        }
        if (round.has(Feature.PAUSES)) {
            Duration at = round.from().plus(dice.millis(0, 10_000));
            operations.add(new Operation.Pause(at, dice.oneOf(round.tasks()).name(), dice.millis(1000, 12_000)));
        }
    }

    private void addSubmission(Round round, Duration at, Program program) {
        Duration delay = uses(round, Feature.DELAYS, 0.3) ? dice.millis(100, 6000) : Duration.ZERO;
        int priority = uses(round, Feature.PRIORITIES, 0.5) ? dice.oneOf(-10, 10) : 0;
        Optional<Duration> timeToLive = uses(round, Feature.TIME_TO_LIVE, 0.2)
                ? Optional.of(delay.plus(dice.millis(50, 3000)))
                : Optional.empty();
        boolean replaces = uses(round, Feature.REPLACEMENTS, 0.5);
        Optional<String> key = Optional.empty();
        if (replaces) {
            key = Optional.of("latest-" + program.key());
        } else if (uses(round, Feature.IDEMPOTENCY_KEYS, 0.4)) {
            key = Optional.of("once-in-second-" + at.toSeconds());
        }
        operations.add(
                new Operation.Submit(at, program, transaction(round), delay, priority, timeToLive, key, replaces));

        // The task of a key may belong to another program, which a cancellation would hit.
        if (key.isEmpty() && uses(round, Feature.CANCELLATIONS, 0.3)) {
            operations.add(new Operation.Cancel(at.plus(dice.millis(0, 2000)), program.id(), transaction(round)));
        }
        if (uses(round, Feature.RUN_NOW, 0.3)) {
            operations.add(new Operation.RunNow(at.plus(dice.millis(0, 2000)), program.id(), transaction(round)));
        }
    }

    private Transaction transaction(Round round) {
        return dice.chance(round.has(Feature.CLIENT_TRANSACTIONS) ? 0.7 : 0.2) ? transaction(dice) : Transaction.NONE;
    }

    private static Transaction transaction(Dice dice) {
        return new Transaction(
                dice.chance(0.25) ? Transaction.End.ROLLBACK : Transaction.End.COMMIT, dice.millis(0, 500));
    }

    private boolean uses(Round round, Feature feature, double probability) {
        return round.has(feature) && dice.chance(probability);
    }
}

package org.hatask.campaign.programs.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.campaign.programs.scenario.Instruction.OnInterrupt;

/** Writes programs from the instructions that the features and a task's declaration allow. */
final class ProgramGenerator {

    /** Few keys, so that their tasks meet. */
    private static final int KEYS = 3;

    /** A child can have children, but no grandchildren. */
    private static final int MAX_DEPTH = 2;

    private final Dice dice;
    private final Round round;
    private int generated;

    ProgramGenerator(Dice dice, Round round) {
        this.dice = dice;
        this.round = round;
    }

    Program generate() {
        return generate(dice.oneOf(round.tasks()), 0);
    }

    private Program generate(Declaration task, int depth) {
        String id = "p" + round.from().toSeconds() + "." + ++generated;
        List<Supplier<Instruction>> choices = choices(task, depth);
        List<Instruction> instructions = new ArrayList<>();
        for (int length = dice.between(1, depth == 0 ? 6 : 2); length > 0; length--) {
            instructions.add(dice.oneOf(choices).get());
        }
        if (mayRunSteps(task) && task.timeout().isEmpty() && dice.chance(0.1)) {
            instructions.addAll(dice.between(0, instructions.size()), longSeriesOfSteps());
        }
        instructions.add(dice.between(0, instructions.size()), new Instruction.Write());
        return new Program(id, task.name(), "k" + dice.between(1, KEYS), List.copyOf(instructions));
    }

    private List<Supplier<Instruction>> choices(Declaration task, int depth) {
        List<Supplier<Instruction>> choices = new ArrayList<>(List.of(Instruction.Write::new, () -> work(task)));
        if (mayRunSteps(task)) {
            // Twice, because the rules for steps need several of them in one program.
            choices.add(() -> step(task));
            choices.add(() -> step(task));
        }
        if (round.has(Feature.CHECKPOINTS) && !task.isTransactional()) {
            choices.add(() -> new Instruction.Checkpoint(dice.chance(0.5)));
        }
        if (round.has(Feature.SNOOZES)) {
            // Only the longest delay exceeds the checker's tolerance for clocks.
            choices.add(() -> new Instruction.Snooze(dice.between(0, 2), dice.oneOf(0, 100, 1500, 4000)));
        }
        if (round.has(Feature.EXCEPTIONS)) {
            choices.add(() -> new Instruction.Throw(failures(task)));
        }
        if (round.has(Feature.HANGS) && task.timeout().isPresent()) {
            choices.add(
                    () -> new Instruction.Hang(failures(task), dice.chance(0.3) ? OnInterrupt.IGNORE : onInterrupt()));
        }
        if (depth < MAX_DEPTH && (task.isParent() || round.has(Feature.NESTED_SUBMISSIONS))) {
            choices.add(() -> new Instruction.Submit(generate(dice.oneOf(round.tasks()), depth + 1)));
        }
        if (round.has(Feature.DIRECT_CALLS)) {
            choices.add(() -> new Instruction.Call(dice.oneOf(Role.ANY, Role.MASTER)));
        }
        return choices;
    }

    private Instruction work(Declaration task) {
        // Only work that outlasts a shutdown is interrupted by it.
        boolean outlastsShutdown = round.has(Feature.LONG_WORK)
                && task.timeout().isEmpty()
                && task.limit().isEmpty()
                && dice.chance(0.04);
        return new Instruction.Work(outlastsShutdown ? 30_000 : millis(task), onInterrupt());
    }

    private OnInterrupt onInterrupt() {
        return dice.oneOf(OnInterrupt.THROW, OnInterrupt.RETURN);
    }

    private boolean mayRunSteps(Declaration task) {
        return round.has(Feature.STEPS) && !task.isTransactional();
    }

    /** Lasts some seconds, so that a shutdown or a hand-over meets an attempt that still has steps to run. */
    private List<Instruction> longSeriesOfSteps() {
        return Stream.<Instruction>generate(() -> new Instruction.Step(dice.between(500, 1500), 0, dice.chance(0.3)))
                .limit(dice.between(5, 12))
                .toList();
    }

    private Instruction step(Declaration task) {
        return new Instruction.Step(millis(task), round.has(Feature.EXCEPTIONS) ? failures(task) : 0, dice.chance(0.3));
    }

    /** The work of a program must fit into the timeout of its task. */
    private int millis(Declaration task) {
        boolean isLong = task.timeout().isEmpty() && (round.has(Feature.LONG_WORK) || dice.chance(0.2));
        return isLong ? dice.between(100, 1500) : dice.between(0, 150);
    }

    /** Returns mostly fewer failures than the task has attempts, because a failed task waits for the operator. */
    private int failures(Declaration task) {
        if (dice.chance(0.05)) {
            return task.maxAttempts();
        }
        return dice.chance(0.5) ? 0 : dice.between(0, Math.min(2, task.maxAttempts() - 1));
    }
}

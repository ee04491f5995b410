package org.hatask.campaign.programs.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.campaign.programs.scenario.Declaration.Limit;
import org.hatask.campaign.programs.scenario.Declaration.Method;
import org.hatask.campaign.programs.scenario.Instruction.Checkpoint;
import org.hatask.campaign.programs.scenario.Instruction.Hold;
import org.hatask.campaign.programs.scenario.Instruction.OnInterrupt;
import org.hatask.campaign.programs.scenario.Instruction.Snooze;
import org.hatask.campaign.programs.scenario.Instruction.Step;
import org.hatask.campaign.programs.scenario.Instruction.Throw;
import org.hatask.campaign.programs.scenario.Instruction.Work;
import org.hatask.campaign.programs.scenario.Instruction.Write;
import org.hatask.campaign.programs.scenario.Operation.Submit;
import org.hatask.campaign.programs.scenario.Operation.Transaction;

/** Writes the programs of the aimed rounds. They have task names of their own, so that each seed can meet each situation. */
final class AimedRoundGenerator {

    /** A run plays the next round of a situation only while it has not met that situation. */
    private static final int ROUNDS_PER_SITUATION = 6;

    private static final Duration LONG_DELAY = Duration.ofSeconds(45);

    /** More keys than one node has slots for, and so few that simultaneous claims want the same ones. */
    private static final int CONTENDED_KEYS = 6;

    private static final int BACKLOG = 20;

    private final Dice dice;
    private final int nodes;
    private final String node;
    private final BulkGenerator bulk;
    private int generated;

    AimedRoundGenerator(Dice dice, List<String> nodes) {
        this.dice = dice;
        this.nodes = nodes.size();
        this.node = dice.oneOf(nodes);
        this.bulk = new BulkGenerator(dice, "ab");
    }

    List<Declaration> declarations() {
        Limit order = new Limit("contendedorder", 0, 0, false, true);
        Limit perKey = new Limit("contendedlimit", 1, 0, true, false);
        return List.of(
                onAnyNode(Method.AIMED, 3, 8),
                onAnyNode(Method.AIMED_TRANSACTIONAL, 3, 4),
                onAnyNode(Method.AIMED_BAD_NODE, 2, 8),
                new Declaration(
                        Method.AIMED_PARENT, Role.ANY, 1, NodeLoss.RERUN, Optional.empty(), 2, Optional.empty(), true),
                limited(Method.AIMED_SINGLE, 4, new Limit("single", 1, 0, false, false)),
                // A slow machine would never reach a higher rate.
                limited(Method.AIMED_RATE, 4, new Limit("rate", 0, dice.between(2, 3), false, false)),
                limited(Method.AIMED_KEYED_RATE, 4, new Limit("keyedrate", 0, 2, true, false)),
                limited(Method.AIMED_OTHER_RATE, 4, new Limit("otherrate", 0, 2, false, false)),
                limited(Method.AIMED_ORDERED_A, 2, order),
                limited(Method.AIMED_ORDERED_B, 2, order),
                limited(Method.AIMED_PER_KEY_A, 2, perKey),
                limited(Method.AIMED_PER_KEY_B, 2, perKey),
                new Declaration(
                        Method.AIMED_WITHOUT_RERUN,
                        Role.ANY,
                        3,
                        NodeLoss.FAIL,
                        Optional.empty(),
                        2,
                        Optional.empty(),
                        false),
                timed(Method.AIMED_TIMEOUT, 8),
                timed(Method.AIMED_HANGING, 2),
                onAnyNode(Method.AIMED_BACKLOG, 3, 1));
    }

    private static Declaration onAnyNode(Method method, int attempts, int slots) {
        return new Declaration(
                method, Role.ANY, attempts, NodeLoss.RERUN, Optional.empty(), slots, Optional.empty(), false);
    }

    private static Declaration limited(Method method, int slots, Limit limit) {
        return new Declaration(method, Role.ANY, 3, NodeLoss.RERUN, Optional.empty(), slots, Optional.of(limit), false);
    }

    /** The role keeps the next attempt on the node of the attempt that has timed out. */
    private static Declaration timed(Method method, int slots) {
        Optional<Duration> timeout = Optional.of(Duration.ofSeconds(2));
        return new Declaration(method, Role.MASTER, 5, NodeLoss.RERUN, timeout, slots, Optional.empty(), false);
    }

    List<AimedRound> generate() {
        List<AimedRound> rounds = new ArrayList<>();
        for (Situation situation : Situation.values()) {
            for (int i = 0; i < ROUNDS_PER_SITUATION; i++) {
                List<Submit> submissions = submissions(situation).toList();
                List<Operation.Command> commands = submissions.stream()
                        .flatMap(submit -> command(situation, submit.program().id()))
                        .toList();
                rounds.add(new AimedRound(
                        situation,
                        node,
                        submissions,
                        commands,
                        situation.hasBacklog() ? backlog() : AimedRound.Backlog.NONE));
            }
        }
        return List.copyOf(rounds);
    }

    private Stream<Submit> submissions(Situation situation) {
        return switch (situation) {
            case BURST -> times(150, i -> submit(Method.AIMED, new Work(dice.between(20, 120), OnInterrupt.THROW)));
            case BAD_NODE -> times(100, i -> submit(Method.AIMED_BAD_NODE));
            case RATE, SEVERAL_LIMITS -> times(7, i -> underSeveralLimits()).flatMap(List::stream);
            case CONTENDED_ORDER -> onFewKeys(Method.AIMED_ORDERED_A, Method.AIMED_ORDERED_B);
            case CONTENDED_LIMIT -> onFewKeys(Method.AIMED_PER_KEY_A, Method.AIMED_PER_KEY_B);
            case PRIORITY -> times(10, i -> submit(program(Method.AIMED_SINGLE), Duration.ZERO, dice.between(-2, 2)));
            case RUN_NOW ->
                Stream.of(
                        submit(program(Method.AIMED), LONG_DELAY, 0),
                        submit(program(Method.AIMED_KEYED_RATE), LONG_DELAY, 0),
                        submit(Method.AIMED, new Snooze(1, (int) LONG_DELAY.toMillis())));
            case REPLACED_CHECKPOINT -> snoozeAndReplacement();
            case EXPIRY -> Stream.of(new Snooze(1, 0), new Throw(1)).map(this::afterItsTimeToLive);
            case CANCELLED_COMMIT -> times(4, i -> submit(Method.AIMED_TRANSACTIONAL, new Write(), new Hold(0)));
            case BULK -> submitEach(times(31, i -> i == 0 ? bulk.parent(30) : bulk.item()));
            case FAILED_BULK -> submitEach(times(8, i -> bulk.item("tenant1", new Throw(i == 3 ? 2 : 0))));
            case CANCELLED_BULK, CRASHED_BULK, FROZEN_BULK ->
                submitEach(times(8, _ -> bulk.item("tenant1", new Hold(0))));
            case FAILED_PARENT ->
                Stream.of(submit(Method.AIMED_PARENT, new Instruction.Submit(program(Method.AIMED)), new Throw(1)));
            case HANGING_TASK, SLOT_AFTER_HANG -> times(3, i -> submit(Method.AIMED_HANGING, new Hold(0)));
            case SUPERSEDED_HERE -> writes().map(write -> submit(Method.AIMED_TIMEOUT, new Hold(1000), write));
            case CRASH -> Stream.of(submit(Method.AIMED, new Hold(0)), holdWithoutRerun());
            case CRASH_WITHOUT_RERUN -> Stream.of(holdWithoutRerun());
            case SHUTDOWN -> times(2, i -> submit(Method.AIMED, seriesOfSteps(i == 0)));
            case SUPERSEDED_ELSEWHERE ->
                Stream.concat(
                        Stream.of(submit(Method.AIMED_TRANSACTIONAL, new Write(), new Hold(3000))),
                        Stream.concat(writes(), outcomes()).map(write -> submit(Method.AIMED, new Hold(3000), write)));
            case CUT_OFF_LIMIT -> Stream.of(submit(Method.AIMED_SINGLE, new Hold(0)), holdBeforeAStep());
            case CUT_OFF_STEP -> Stream.of(holdBeforeAStep());
            case BACKLOG -> Stream.of();
        };
    }

    /** The waiting tasks are too slow to be claimed in advance. */
    private AimedRound.Backlog backlog() {
        Work work = new Work(300, OnInterrupt.THROW);
        Program replaced = program(Method.AIMED_BACKLOG, work);
        List<Submit> waiting = new ArrayList<>(List.of(replacing(replaced, replaced)));
        times(BACKLOG, i -> submit(Method.AIMED_BACKLOG, work)).forEach(waiting::add);
        waiting.add(replacing(replaced, program(Method.AIMED_BACKLOG, work)));
        return new AimedRound.Backlog(
                times(nodes, i -> submit(Method.AIMED_BACKLOG, new Hold(0))).toList(), waiting);
    }

    private List<Submit> underSeveralLimits() {
        return List.of(
                submit(Method.AIMED_RATE),
                submit(Method.AIMED_OTHER_RATE),
                submit(Method.AIMED_KEYED_RATE),
                submit(Method.AIMED_KEYED_RATE),
                submit(Method.AIMED_SINGLE, new Work(300, OnInterrupt.THROW)));
    }

    /** Two names and two priorities give each key several lanes, which one lock must guard together. */
    private Stream<Submit> onFewKeys(Method usual, Method other) {
        return times(240, i -> {
            String key = "k" + dice.between(1, CONTENDED_KEYS);
            Program program =
                    program(i % 4 < 3 ? usual : other, key, new Work(dice.between(20, 80), OnInterrupt.THROW));
            return submit(program, Duration.ZERO, dice.chance(0.1) ? 1 : 0);
        });
    }

    /** Both programs begin alike, so the second one would skip work if it got the step or the checkpoint of the first one. */
    private Stream<Submit> snoozeAndReplacement() {
        Step step = new Step(0, 0, dice.chance(0.5));
        Checkpoint checkpoint = new Checkpoint(dice.chance(0.5));
        Program snoozing = program(Method.AIMED, step, checkpoint, new Snooze(1, (int) LONG_DELAY.toMillis()));
        return Stream.of(snoozing, program(Method.AIMED, step, checkpoint))
                .map(program -> replacing(snoozing, program));
    }

    /** Submits the program with {@code replaceWaiting()}, and with the id of the first program as its idempotency key. */
    private static Submit replacing(Program first, Program program) {
        Optional<String> key = Optional.of(first.id());
        return new Submit(Duration.ZERO, program, Transaction.NONE, Duration.ZERO, 0, Optional.empty(), key, true);
    }

    /** Also a part of the round for the crash, so that one kill usually meets both situations. */
    private Submit holdWithoutRerun() {
        return submit(Method.AIMED_WITHOUT_RERUN, new Hold(0));
    }

    /** Also a part of the round for the limit, so that one cut usually meets both situations. */
    private Submit holdBeforeAStep() {
        return submit(Method.AIMED, new Hold(0), new Step(0, 0, false));
    }

    /** The work outlasts the time to live by more than the checker's tolerance for clocks. */
    private Submit afterItsTimeToLive(Instruction end) {
        Program program = program(Method.AIMED, new Work(4500, OnInterrupt.THROW), end);
        Optional<Duration> timeToLive = Optional.of(Duration.ofSeconds(2));
        return new Submit(
                Duration.ZERO, program, Transaction.NONE, Duration.ZERO, 0, timeToLive, Optional.empty(), false);
    }

    private static Stream<Instruction> writes() {
        return Stream.of(new Checkpoint(true), new Checkpoint(false), new Step(0, 0, true), new Step(0, 0, false));
    }

    /** A program that only works ends with a success. */
    private static Stream<Instruction> outcomes() {
        return Stream.of(new Work(0, OnInterrupt.THROW), new Throw(1), new Snooze(1, 0));
    }

    private Instruction[] seriesOfSteps(boolean transactional) {
        return times(30, i -> new Step(dice.between(200, 400), 0, transactional))
                .toArray(Instruction[]::new);
    }

    private Stream<Operation.Command> command(Situation situation, String program) {
        Transaction transaction = dice.oneOf(Transaction.NONE, new Transaction(Transaction.End.COMMIT, Duration.ZERO));
        return switch (situation) {
            case RUN_NOW -> Stream.of(new Operation.RunNow(Duration.ZERO, program, transaction));
            case CANCELLED_COMMIT, CANCELLED_BULK ->
                Stream.of(new Operation.Cancel(Duration.ZERO, program, Transaction.NONE));
            default -> Stream.of();
        };
    }

    private static <T> Stream<T> times(int count, IntFunction<T> element) {
        return IntStream.range(0, count).mapToObj(element);
    }

    private static Stream<Submit> submitEach(Stream<Program> programs) {
        return programs.map(program -> submit(program, Duration.ZERO, 0));
    }

    private Submit submit(Method method, Instruction... instructions) {
        return submit(program(method, instructions), Duration.ZERO, 0);
    }

    private static Submit submit(Program program, Duration delay, int priority) {
        return new Submit(
                Duration.ZERO, program, Transaction.NONE, delay, priority, Optional.empty(), Optional.empty(), false);
    }

    private Program program(Method method, Instruction... instructions) {
        return program(method, "k" + dice.between(1, 2), instructions);
    }

    private Program program(Method method, String key, Instruction... instructions) {
        return new Program("a" + ++generated, method.name(), key, List.of(instructions));
    }
}

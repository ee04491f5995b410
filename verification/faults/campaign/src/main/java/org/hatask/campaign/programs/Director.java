package org.hatask.campaign.programs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.campaign.programs.app.Gate;
import org.hatask.campaign.programs.history.BulkRun;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.Journal;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.AimedRound;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Fault;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Program;
import org.hatask.support.Polling;

/**
 * Plays one aimed round. Each move waits for an event in the journal or for a sample, so a slow machine only makes the round longer. The
 * director judges nothing: if an event does not come, the round goes on, and the checker tells whether it has met its situation.
 */
record Director(
        AimedRound round, Clients clients, Faults faults, Operator operator, Journal<Event> journal, Path directory) {

    /** Longer than the checker lets a task wait. */
    private static final Duration PATIENCE = Duration.ofSeconds(150);

    /** Leaves a failing node the time to notice its failures, as in a steady stream of work. */
    private static final Duration STREAM_GAP = Duration.ofMillis(40);

    /** These slices of work last longer than the pause before the next attempt. */
    private static final int SLICES_OF_A_HANG = 12;

    private static final int SAMPLES_OF_A_FAILURE = 3;

    private static final int ATTEMPTS_IN_VAIN = 10;

    /** Returns when all tasks have ended, or when one of them keeps failing. */
    void play() {
        switch (round.situation()) {
            case BURST, PRIORITY -> clients.whilePaused(round.programs().get(0).task(), this::submitAll);
            case BAD_NODE -> faults.during(Fault.Kind.BREAK_NODE, round.node(), this::submitInAStream);
            case RATE, SEVERAL_LIMITS, EXPIRY -> submitAll();
            case CONTENDED_ORDER, CONTENDED_LIMIT -> submitBehindABacklog();
            case REPLACED_CHECKPOINT -> replaceInTheSnooze();
            case RUN_NOW -> runWaitingTasksNow();
            case CANCELLED_COMMIT -> cancelJustBeforeTheCommit();
            case BULK, FAILED_BULK -> submitInBulk();
            case CANCELLED_BULK -> holdOneBulkRun().ifPresent(this::cancelAMember);
            case CRASHED_BULK -> holdOneBulkRun().ifPresent(run -> strike(run, Fault.Kind.KILL_NODE));
            case FROZEN_BULK -> holdOneBulkRun().ifPresent(run -> strike(run, Fault.Kind.FREEZE_NODE));
            case FAILED_PARENT -> operator.withoutRetries(this::leaveFailed);
            case HANGING_TASK, SLOT_AFTER_HANG -> hangAndThenFillTheSlots();
            case SUPERSEDED_HERE -> {
                submitAll();
                awaitEach(this::hasStartedAgain);
            }
            case CRASH, CRASH_WITHOUT_RERUN, BACKLOG -> strikeAt(Kind.WORKING, Fault.Kind.KILL_NODE);
            case SHUTDOWN -> strikeAt(Kind.STEP_STARTED, Fault.Kind.STOP_NODE);
            case SUPERSEDED_ELSEWHERE -> strikeAt(Kind.WORKING, Fault.Kind.FREEZE_NODE);
            case CUT_OFF_LIMIT, CUT_OFF_STEP -> strikeAt(Kind.WORKING, Fault.Kind.CUT_OFF_NODE);
        }
        round.programs().forEach(program -> new Gate(directory, program).open());
        awaitEndOfWork();
    }

    private void awaitEndOfWork() {
        awaitSample(tasks -> tasks.isEmpty() || tasks.stream().anyMatch(task -> task.attempts() > ATTEMPTS_IN_VAIN));
    }

    private void submitAll() {
        round.submissions().stream()
                .map(submit -> clients.submit(submit, round.node()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void submitInAStream() {
        for (Operation.Submit submit : round.submissions()) {
            clients.submit(submit, round.node()).join();
            Polling.pause(STREAM_GAP);
        }
    }

    /** Submits a range of the programs one after the other, so that the checker knows the order of their commits. */
    private void submitInTurn(int from, int to) {
        submitInTurn(round.submissions().subList(from, to));
    }

    private void submitInTurn(List<Operation.Submit> submissions) {
        submissions.forEach(submit -> clients.submit(submit, round.node()).join());
    }

    /** The first half keeps all nodes claiming while the second half arrives. */
    private void submitBehindABacklog() {
        int all = round.submissions().size();
        clients.whilePaused(round.programs().get(0).task(), () -> submitInTurn(0, all / 2));
        submitInTurn(all / 2, all);
    }

    private void replaceInTheSnooze() {
        submitInTurn(0, 1);
        awaitSample(tasks -> tasks.stream().noneMatch(StoredTask::due));
        submitInTurn(1, 2);
    }

    /** The later tasks hold their slots until all of them run. If the hanging attempt has not returned its slot, one of them waits. */
    private void hangAndThenFillTheSlots() {
        Program hanging = round.programs().get(0);
        submitInTurn(0, 1);
        Polling.until(
                PATIENCE,
                () -> hasEnded(hanging)
                        || events(hanging).filter(Event::timedOut).count() > SLICES_OF_A_HANG);
        new Gate(directory, hanging).open();
        awaitEndOfWork();
        submitInTurn(1, round.submissions().size());
        awaitEach(program -> has(program, Kind.WORKING));
    }

    private void runWaitingTasksNow() {
        submitAll();
        awaitSample(tasks -> tasks.stream().noneMatch(StoredTask::due));
        round.commands().forEach(command -> clients.send(command).join());
    }

    /**
     * Lets each attempt return as soon as its cancellation is confirmed, so that its node may not know yet. Only the last attempt waits
     * until its node has stopped it.
     */
    private void cancelJustBeforeTheCommit() {
        submitAll();
        awaitEach(program -> has(program, Kind.WORKING));
        int last = round.commands().size() - 1;
        for (int i = 0; i < last; i++) {
            clients.send(round.commands().get(i)).join();
            new Gate(directory, round.programs().get(i)).open();
        }
        clients.send(round.commands().get(last)).join();
        Polling.until(PATIENCE, () -> events(round.programs().get(last)).anyMatch(Event::stopped));
    }

    private void submitInBulk() {
        clients.whilePaused(Declaration.Method.BULK.name(), this::submitAll);
    }

    /** Returns a run of several tasks, which waits at its gates. The other runs go on. */
    private Optional<BulkRun> holdOneBulkRun() {
        submitInBulk();
        Journal<BulkRun> runs = new Journal<>(directory, BulkRun.class);
        List<String> ids = round.programs().stream().map(Program::id).toList();
        Optional<BulkRun> held = Polling.untilPresent(
                PATIENCE,
                () -> runs.read().stream()
                        .filter(run -> run.hasSeveralTasks() && ids.containsAll(run.programs()))
                        .findFirst());
        held.ifPresent(run -> round.programs().stream()
                .filter(program -> !run.programs().contains(program.id()))
                .forEach(program -> new Gate(directory, program).open()));
        return held;
    }

    private void cancelAMember(BulkRun run) {
        round.commands().stream()
                .filter(command -> command.program().equals(run.programs().getLast()))
                .forEach(command -> clients.send(command).join());
    }

    /** The fault lasts until a task of the run has moved. A frozen run then tries to commit, while its other tasks may still wait. */
    private void strike(BulkRun run, Fault.Kind fault) {
        Journal<BulkRun> runs = new Journal<>(directory, BulkRun.class);
        faults.during(fault, run.node(), () -> {
            Polling.until(
                    PATIENCE,
                    () -> runs.read().stream()
                            .anyMatch(next -> !next.node().equals(run.node())
                                    && run.programs().containsAll(next.programs())));
            round.programs().forEach(program -> new Gate(directory, program).open());
        });
    }

    private void leaveFailed() {
        submitAll();
        for (int i = 0; i < SAMPLES_OF_A_FAILURE; i++) {
            awaitSample(tasks -> tasks.stream().anyMatch(StoredTask::waitsForOperator));
        }
    }

    /** Hits the node of the first program when each program has had the event. The fault lasts until the node's tasks have moved. */
    private void strikeAt(Kind trigger, Fault.Kind fault) {
        buildUpTheBacklog();
        submitAll();
        awaitEach(program -> has(program, trigger));
        String node = round.programs().stream()
                .limit(1)
                .flatMap(this::events)
                .map(Event::node)
                .findFirst()
                .orElse(round.node());
        faults.during(
                fault,
                node,
                () -> awaitEach(program -> hasEnded(program)
                        || events(program).anyMatch(event -> !event.node().equals(node))));
        releaseTheBacklog();
    }

    /** Each node gets one of the holding tasks, so the fault interrupts one of them. */
    private void buildUpTheBacklog() {
        List<Operation.Submit> holding = round.backlog().holding();
        submitInTurn(holding);
        Polling.until(PATIENCE, () -> holding.stream().allMatch(submit -> has(submit.program(), Kind.WORKING)));
        submitInTurn(round.backlog().waiting());
    }

    /** The checker needs two samples that list the interrupted task beside the backlog. */
    private void releaseTheBacklog() {
        awaitSample(tasks -> true);
        awaitSample(tasks -> true);
        round.backlog().holding().forEach(submit -> new Gate(directory, submit.program()).open());
    }

    private void awaitEach(Predicate<Program> condition) {
        Polling.until(PATIENCE, () -> round.programs().stream().allMatch(condition));
    }

    /** Waits for a new sample whose unfinished tasks fulfil the condition. */
    private void awaitSample(Predicate<List<StoredTask>> condition) {
        long now = System.nanoTime();
        Polling.until(
                PATIENCE,
                () -> operator.sampleAfter(now)
                        .map(Sample::unfinished)
                        .filter(condition)
                        .isPresent());
    }

    private boolean hasStartedAgain(Program program) {
        return events(program).anyMatch(event -> event.attempt() > 1);
    }

    private boolean hasEnded(Program program) {
        return has(program, Kind.RETURNED);
    }

    private boolean has(Program program, Kind kind) {
        return events(program).anyMatch(event -> event.kind() == kind);
    }

    private Stream<Event> events(Program program) {
        return journal.read().stream().filter(event -> event.program().equals(program.id()));
    }
}

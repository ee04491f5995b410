package org.hatask.campaign.programs.app;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.TaskException;
import org.hatask.TaskSubmission;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.JsonLines;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Instruction.OnInterrupt;
import org.hatask.campaign.programs.scenario.Program;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.support.Polling;
import org.springframework.context.annotation.DependsOn;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a program as an attempt of its task, and records what the attempt does. */
@Component
@DependsOn("heartbeats")
class Interpreter {

    static final String COUNTERS = "counters";

    /** How often work that takes longer records that it is still running. */
    private static final int SLICE_MILLIS = 500;

    private static final int GATE_POLL_MILLIS = 5;

    private static final Duration IGNORES_INTERRUPT_FOR = Duration.ofSeconds(12);

    private final RunSettings settings;
    private final Scenario scenario;
    private final HaTasks tasks;
    private final SupportingTasks supporting;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transactions;
    private final JsonLines<Event> events;

    Interpreter(
            RunSettings settings,
            Scenario scenario,
            HaTasks tasks,
            SupportingTasks supporting,
            JdbcTemplate jdbc,
            TransactionTemplate transactions)
            throws IOException {
        this.settings = settings;
        this.scenario = scenario;
        this.tasks = tasks;
        this.supporting = supporting;
        this.jdbc = jdbc;
        this.transactions = transactions;
        this.events = new JsonLines<>(settings.directory(), Event.class);
        Files.createDirectories(settings.directory().resolve(COUNTERS));
    }

    void run(Program program) {
        new Execution(program).run();
    }

    /** Returns true for the first calls at this position, in all attempts on all nodes. */
    static boolean countsUpTo(int times, RunSettings settings, Program program, int position) {
        try {
            for (int count = 1; count <= times; count++) {
                Path file = settings.directory().resolve(COUNTERS, program.id() + "-" + position + "-" + count);
                if (file.toFile().createNewFile()) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Leaves the program after an interrupt, so that the method can return normally. */
    private static final class EarlyReturn extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** The state of one attempt, which only the attempt's thread uses. */
    private final class Execution {

        private final Program program;
        private final TaskContext context = TaskContext.current();
        private int position = context.checkpoint(Integer.class).orElse(0);

        Execution(Program program) {
            this.program = program;
        }

        void run() {
            record(Kind.STARTED, "");
            if (Defect.THROWS.affects(settings)) {
                record(Kind.BROKE, "");
                throw new ProgramException("The node is broken.");
            }
            try {
                while (Defect.HANGS.affects(settings)) {
                    work(SLICE_MILLIS, OnInterrupt.THROW);
                }
                for (; position < program.instructions().size(); position++) {
                    execute(program.instructions().get(position));
                }
                record(Kind.RETURNED, "");
            } catch (EarlyReturn e) {
                record(Kind.RETURNED_EARLY, "");
            } catch (RuntimeException | Error e) { // An interrupted step throws an Error.
                record(e instanceof SnoozeException ? Kind.SNOOZED : Kind.THREW, e.toString());
                throw e;
            }
        }

        private void execute(Instruction instruction) {
            if (instruction instanceof Instruction.Work work) {
                work(work.millis(), work.onInterrupt());
            } else if (instruction instanceof Instruction.Write) {
                write();
            } else if (instruction instanceof Instruction.Step step) {
                step(step);
            } else if (instruction instanceof Instruction.Checkpoint checkpoint) {
                saveCheckpoint(checkpoint);
            } else if (instruction instanceof Instruction.Snooze snooze && countsUpTo(snooze.times())) {
                throw new SnoozeException(Duration.ofMillis(snooze.millis()));
            } else if (instruction instanceof Instruction.Throw exception && countsUpTo(exception.times())) {
                throw new ProgramException("The program throws.");
            } else if (instruction instanceof Instruction.Hang hang && countsUpTo(hang.times())) {
                work(Integer.MAX_VALUE, hang.onInterrupt());
            } else if (instruction instanceof Instruction.Hold hold) {
                hold(hold);
            } else if (instruction instanceof Instruction.Submit submit) {
                submit(submit.child());
            } else if (instruction instanceof Instruction.Call call) {
                call(call.role());
            }
        }

        private void work(int millis, OnInterrupt onInterrupt) {
            try {
                for (int left = millis; left > 0; left -= SLICE_MILLIS) {
                    record(Kind.WORKING, "");
                    TimeUnit.MILLISECONDS.sleep(Math.min(left, SLICE_MILLIS));
                }
            } catch (InterruptedException e) {
                if (onInterrupt == OnInterrupt.RETURN) {
                    throw new EarlyReturn();
                }
                if (onInterrupt == OnInterrupt.IGNORE) {
                    Polling.pause(IGNORES_INTERRUPT_FOR);
                }
                throw new ProgramException(ProgramException.INTERRUPTED);
            }
        }

        private void hold(Instruction.Hold hold) {
            Gate gate = new Gate(settings.directory(), program);
            if (!countsUpTo(1)) {
                gate.open();
                work(hold.millisOfLaterAttempt(), OnInterrupt.THROW);
                context.saveCheckpoint(position);
                return;
            }
            for (int millis = 0; !gate.isOpen(); millis += GATE_POLL_MILLIS) {
                if (millis % SLICE_MILLIS == 0) {
                    record(Kind.WORKING, "");
                }
                Polling.pause(Duration.ofMillis(GATE_POLL_MILLIS));
                Thread.interrupted();
            }
            record(Kind.WORKING, "");
        }

        private void write() {
            new CrashAfterCommit(settings).register();
            new Rows.Written(program.id(), position, context.taskId(), context.attempt()).insert(jdbc);
        }

        private void step(Instruction.Step step) {
            String result;
            try {
                result = step.transactional() ? transactions.execute(status -> callStep(step)) : callStep(step);
            } catch (RuntimeException e) {
                record(Kind.COMPENSATED, e.toString());
                throw e;
            }
            record(Kind.STEP_STORED, result);
        }

        private String callStep(Instruction.Step step) {
            return context.step("step " + position, String.class, () -> {
                record(Kind.STEP_STARTED, "");
                if (step.transactional()) {
                    write();
                }
                work(step.millis(), OnInterrupt.THROW);
                if (countsUpTo(step.failures())) {
                    throw new ProgramException("The step throws.");
                }
                String result = "of attempt " + context.attempt();
                record(Kind.STEP_FINISHED, result);
                return result;
            });
        }

        private void saveCheckpoint(Instruction.Checkpoint checkpoint) {
            if (checkpoint.transactional()) {
                transactions.executeWithoutResult(status -> {
                    write();
                    context.saveCheckpoint(position + 1);
                });
            } else {
                context.saveCheckpoint(position + 1);
            }
            record(Kind.CHECKPOINT_STORED, "");
        }

        private void submit(Program child) {
            TaskSubmission submission = BulkTasks.prepare(tasks, child);
            Declaration declaration = scenario.declaration(program.task());
            // Nothing else prevents that a second attempt submits the task again.
            if (!declaration.isParent() && !declaration.isTransactional()) {
                submission.idempotencyKey(child.id());
            }
            submission.submit();
        }

        private void call(Role role) {
            try {
                if (role == Role.MASTER) {
                    supporting.callMaster();
                } else {
                    supporting.callAnyNode();
                }
            } catch (TaskException | ProgramException e) {
                // The fault campaign checks the outcomes of direct calls.
                record(Kind.WORKING, e.toString());
            }
        }

        private boolean countsUpTo(int times) {
            return Interpreter.countsUpTo(times, settings, program, position);
        }

        private void record(Kind kind, String detail) {
            // The flag is read after the clock.
            // So an event that is not stopped proves that the attempt was wanted at its time.
            events.append(new Event(
                    System.nanoTime(),
                    settings.node(),
                    ProcessHandle.current().pid(),
                    context.taskId(),
                    context.attempt(),
                    program.id(),
                    kind,
                    position,
                    context.isCancelled(),
                    context.remaining().toMillis(),
                    detail));
        }
    }
}

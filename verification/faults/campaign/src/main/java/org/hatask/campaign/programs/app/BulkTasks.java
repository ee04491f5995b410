package org.hatask.campaign.programs.app;

import static org.hatask.Delivery.DURABLE;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskSubmission;
import org.hatask.campaign.programs.history.BulkRun;
import org.hatask.campaign.programs.history.JsonLines;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Program;
import org.hatask.support.Polling;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Runs the programs of {@link Declaration.Method#BULK}. Each task has a list of one program, whose key is the tenant of the task. */
@Component
public class BulkTasks {

    static final ScopedValue<String> TENANT = ScopedValue.newInstance();

    private static final Duration GATE_POLL = Duration.ofMillis(5);

    private final RunSettings settings;
    private final JdbcTemplate jdbc;
    private final JsonLines<BulkRun> runs;

    BulkTasks(RunSettings settings, JdbcTemplate jdbc) throws IOException {
        this.settings = settings;
        this.jdbc = jdbc;
        this.runs = new JsonLines<>(settings.directory(), BulkRun.class);
    }

    /** Prepares the submission of any program. */
    static TaskSubmission prepare(HaTasks tasks, Program program) {
        return program.isBulk()
                ? ScopedValue.where(TENANT, program.key()).call(() -> tasks.prepare(program.task(), List.of(program)))
                : tasks.prepare(program.task(), program.key(), program);
    }

    @HaTask(name = "BULK", delivery = DURABLE, bulk = Declaration.BULK_SIZE, retry = @Retry(maxAttempts = 3))
    @Transactional
    public void run(List<Program> programs) {
        List<String> ids = programs.stream().map(Program::id).toList();
        BulkRun run = new BulkRun(System.nanoTime(), settings.node(), TENANT.orElse(""), ids);
        runs.append(run);
        new CrashAfterCommit(settings).register();
        for (Program program : programs) {
            for (int position = 0; position < program.instructions().size(); position++) {
                execute(run, program, position);
            }
        }
    }

    private void execute(BulkRun run, Program program, int position) {
        switch (program.instructions().get(position)) {
            case Instruction.Write _ ->
                new Rows.Written(program.id(), position, "", run.programs().size()).insert(jdbc);
            case Instruction.Work work -> Polling.pause(Duration.ofMillis(work.millis()));
            case Instruction.Throw(int times) -> {
                if (Interpreter.countsUpTo(times, settings, program, position)) {
                    throw new ProgramException("The program throws.");
                }
            }
            case Instruction.Hold _ -> {
                Gate gate = new Gate(settings.directory(), program);
                while (run.hasSeveralTasks() && !gate.isOpen()) {
                    Polling.pause(GATE_POLL);
                    Thread.interrupted();
                }
            }
            default -> throw new IllegalArgumentException("A bulk task cannot run " + program + ".");
        }
    }
}

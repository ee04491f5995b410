package org.hatask.campaign.programs.scenario;

import java.util.List;
import java.util.stream.Stream;

/**
 * The argument of a task, which lists what the task does. A program fails only a limited number of times, so each task can succeed if an
 * operator retries it.
 *
 * @param id unique in the scenario
 * @param task the name of the task that runs this program
 * @param key the task key, which only some task names use; the tenant of a bulk task
 * @param instructions an instruction's index is its <em>position</em>
 */
public record Program(String id, String task, String key, List<Instruction> instructions) {

    /** Returns whether the program has runs that it may share with others, and no attempts in the history. */
    public boolean isBulk() {
        return task.equals(Declaration.Method.BULK.name());
    }

    public Stream<Program> children() {
        return instructions.stream()
                .filter(Instruction.Submit.class::isInstance)
                .map(instruction -> ((Instruction.Submit) instruction).child());
    }

    public Stream<Program> withDescendants() {
        return Stream.concat(Stream.of(this), children().flatMap(Program::withDescendants));
    }
}

package org.hatask.campaign.programs.scenario;

import org.hatask.Role;

/** One action of a {@link Program}. An instruction with {@code times} has its effect that often in all attempts together. */
public sealed interface Instruction {

    /** Names the reaction of a method to an interrupt of its thread. */
    enum OnInterrupt {
        THROW,
        /** Returns as if the work were done. */
        RETURN,
        /** Continues for some seconds, like a blocked request. */
        IGNORE
    }

    record Work(int millis, OnInterrupt onInterrupt) implements Instruction {}

    /** Inserts a row. */
    record Write() implements Instruction {}

    /**
     * Runs a step, which works and then returns a value that is unique to this run of the step.
     *
     * @param failures how often the step throws first
     * @param transactional whether a transaction surrounds the step, which then inserts a row
     */
    record Step(int millis, int failures, boolean transactional) implements Instruction {}

    /**
     * Saves the next position, at which later attempts start.
     *
     * @param transactional whether a transaction surrounds the checkpoint and inserts a row
     */
    record Checkpoint(boolean transactional) implements Instruction {}

    record Snooze(int times, int millis) implements Instruction {}

    record Throw(int times) implements Instruction {}

    /** Blocks until the timeout of the task. */
    record Hang(int times, OnInterrupt onInterrupt) implements Instruction {}

    /**
     * Holds the first attempt, whatever interrupts it, until a later attempt or the director opens the program's gate. The later attempt
     * then works for the given time, in which the first one tries the next instruction, and shows with a checkpoint that it still has its claim.
     * In a bulk task, it holds each run that has several tasks, and only the director opens the gate.
     */
    record Hold(int millisOfLaterAttempt) implements Instruction {}

    /** Submits another task, which is the child of a batch if the task is a {@linkplain Declaration#isParent parent}. */
    record Submit(Program child) implements Instruction {

        @Override
        public String toString() {
            return "Submit[" + child.id() + "]";
        }
    }

    /** Calls a direct task, and waits for its result. */
    record Call(Role role) implements Instruction {}
}

package org.hatask.campaign.programs.app;

import static org.hatask.Delivery.DURABLE;

import org.hatask.HaTask;
import org.hatask.TaskKey;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Program;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Has one task for each {@link Declaration.Method} but {@code BULK}. Their other attributes come from properties. */
@Component
public class ProgramTasks {

    private final Interpreter interpreter;

    ProgramTasks(Interpreter interpreter) {
        this.interpreter = interpreter;
    }

    @HaTask(name = "PLAIN_A", delivery = DURABLE)
    public void plainA(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "PLAIN_B", delivery = DURABLE)
    public void plainB(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "TRANSACTIONAL_A", delivery = DURABLE)
    @Transactional
    public void transactionalA(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "TRANSACTIONAL_B", delivery = DURABLE)
    @Transactional
    public void transactionalB(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "KEYED_A", delivery = DURABLE)
    public void keyedA(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "KEYED_B", delivery = DURABLE)
    public void keyedB(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "KEYED_TRANSACTIONAL", delivery = DURABLE)
    @Transactional
    public void keyedTransactional(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED", delivery = DURABLE)
    public void aimed(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_TRANSACTIONAL", delivery = DURABLE)
    @Transactional
    public void aimedTransactional(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_BAD_NODE", delivery = DURABLE)
    public void aimedBadNode(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_PARENT", delivery = DURABLE)
    public void aimedParent(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_SINGLE", delivery = DURABLE)
    public void aimedSingle(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_RATE", delivery = DURABLE)
    public void aimedRate(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_KEYED_RATE", delivery = DURABLE)
    public void aimedKeyedRate(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_OTHER_RATE", delivery = DURABLE)
    public void aimedOtherRate(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_ORDERED_A", delivery = DURABLE)
    public void aimedOrderedA(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_ORDERED_B", delivery = DURABLE)
    public void aimedOrderedB(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_PER_KEY_A", delivery = DURABLE)
    public void aimedPerKeyA(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_PER_KEY_B", delivery = DURABLE)
    public void aimedPerKeyB(@TaskKey String key, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_WITHOUT_RERUN", delivery = DURABLE)
    public void aimedWithoutRerun(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_TIMEOUT", delivery = DURABLE)
    public void aimedTimeout(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_HANGING", delivery = DURABLE)
    public void aimedHanging(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "AIMED_BACKLOG", delivery = DURABLE)
    public void aimedBacklog(String unusedKey, Program program) {
        interpreter.run(program);
    }

    @HaTask(name = "BULK_PARENT", delivery = DURABLE)
    public void bulkParent(String unusedKey, Program program) {
        interpreter.run(program);
    }
}

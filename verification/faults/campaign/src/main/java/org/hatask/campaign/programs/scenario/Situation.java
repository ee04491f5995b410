package org.hatask.campaign.programs.scenario;

/**
 * A moment in which a promise is at risk. A run that never meets a situation says nothing about that promise. Aimed rounds run in the
 * order of the constants: the faults of processes come last, because they excuse much of what happens shortly before and after them.
 */
public enum Situation {
    BURST("two nodes started tasks of one burst"),
    BAD_NODE("a bad node had work to lose"),
    RATE("a rate limit held a task back"),
    SEVERAL_LIMITS("one claim took tasks of several limits"),
    CONTENDED_ORDER("nodes took turns on the same ordered keys"),
    CONTENDED_LIMIT("nodes took turns on the same keys of a concurrency limit"),
    PRIORITY("a task of a burst had to overtake a lower priority"),
    RUN_NOW("runNow met a task that was not due"),
    REPLACED_CHECKPOINT("a task with a checkpoint was replaced"),
    EXPIRY("an attempt snoozed or failed after its time to live"),
    CANCELLED_COMMIT("a cancelled attempt tried to commit"),
    FAILED_PARENT("the parent of a batch stayed failed"),
    HANGING_TASK("a hanging attempt held half of the slots"),
    SLOT_AFTER_HANG("a node used all slots again after a hanging attempt had ended"),
    SUPERSEDED_HERE("an attempt that its own node had superseded tried to write"),
    CRASH("a task moved before the session of its crashed node could expire"),
    CRASH_WITHOUT_RERUN("a task with onNodeLoss = FAIL lost its node"),
    SHUTDOWN("a shutdown met a step"),
    SUPERSEDED_ELSEWHERE("an attempt that another node had superseded tried to write"),
    CUT_OFF_LIMIT("a task with a concurrency limit moved from a disconnected node"),
    CUT_OFF_STEP("a superseded attempt came to a step on a disconnected node"),
    BACKLOG("an interrupted task had a backlog behind it");

    private final String description;

    Situation(String description) {
        this.description = description;
    }

    /** Returns whether this is {@link #CRASH} or a later constant, all of which stop a node that runs tasks. */
    boolean interruptsTasks() {
        return compareTo(CRASH) >= 0;
    }

    public String description() {
        return description;
    }
}

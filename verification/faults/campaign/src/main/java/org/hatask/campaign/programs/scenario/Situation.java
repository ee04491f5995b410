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
    BULK("a bulk task committed together with others"),
    FAILED_BULK("one item failed a run of several tasks"),
    CANCELLED_BULK("a task was cancelled in a run of several tasks"),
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
    BACKLOG("an interrupted task had a backlog behind it"),
    CRASHED_BULK("a run of several tasks lost its node"),
    FROZEN_BULK("the tasks of one run moved from a frozen node");

    private final String description;

    Situation(String description) {
        this.description = description;
    }

    /** Returns whether this is a constant from {@link #CRASH} to {@link #BACKLOG}, whose faults also meet a backlog. */
    boolean hasBacklog() {
        return compareTo(CRASH) >= 0 && compareTo(BACKLOG) <= 0;
    }

    public String description() {
        return description;
    }
}

package org.hatask;

/** What becomes of planned times of a schedule at which nobody could begin it, as all nodes were down or the task was paused. */
public enum Misfire {
    /** One run makes up for all of them, as soon as somebody can begin it. */
    RUN_ONCE,
    /** Each gets a run of its own, one after the other. */
    RUN_ALL,
    /** They are left out: a run that cannot begin within ten seconds waits for the next planned time. */
    SKIP
}

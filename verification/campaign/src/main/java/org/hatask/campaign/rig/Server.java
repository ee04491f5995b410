package org.hatask.campaign.rig;

/** What the nodes coordinate by, in processes of its own that can be killed under them. */
interface Server extends AutoCloseable {

    /** Does nothing when it runs. Returns before it answers. */
    void start();

    /** SIGKILL for all of it at once. What it has written stays. */
    void kill9();

    boolean isAlive();

    @Override
    void close();
}

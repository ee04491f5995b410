package org.hatask.campaign.rig;

import org.hatask.support.process.JavaProcess;

/** What the nodes coordinate by, in processes of its own that can be killed under them. */
interface Server extends AutoCloseable {

    /** Does nothing when it runs. Returns before it answers. */
    void start();

    /** SIGKILL for all of it at once. What it has written stays. */
    void kill();

    boolean isAlive();

    @Override
    void close();

    static Server of(JavaProcess process) {
        return new Server() {
            @Override
            public synchronized void start() {
                if (!process.isAlive()) {
                    process.start();
                }
            }

            @Override
            public void kill() {
                process.kill();
            }

            @Override
            public boolean isAlive() {
                return process.isAlive();
            }

            @Override
            public void close() {
                process.close();
            }
        };
    }
}

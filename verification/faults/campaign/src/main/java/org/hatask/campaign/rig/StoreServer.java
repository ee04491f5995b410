package org.hatask.campaign.rig;

import org.hatask.support.process.JavaProcess;

/** A coordination server that runs in separate processes, so that the campaign can kill the server. */
interface StoreServer extends AutoCloseable {

    /** Starts the server unless it is running. May return before the server accepts connections. */
    void start();

    /** Sends SIGKILL to all processes of the server. Stored data is kept. */
    void kill();

    boolean isAlive();

    @Override
    void close();

    static StoreServer of(JavaProcess process) {
        return new StoreServer() {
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

package org.hatask.campaign.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.hatask.support.jdbc.DatabaseServer;

/** The PostgreSQL server that the nodes use for coordination. The monitor guards the state. */
final class PostgreSql implements StoreServer {

    private final DatabaseServer server;
    private boolean alive = true;

    /** Starts the server and waits until it accepts connections. */
    PostgreSql() {
        try {
            server = DatabaseServer.postgreSql();
        } catch (Exception e) {
            throw new IllegalStateException("PostgreSQL failed to start: " + e.getMessage(), e);
        }
    }

    int port() {
        return server.port();
    }

    @Override
    public synchronized void start() {
        if (alive) {
            return;
        }
        try {
            server.restart();
            alive = true;
        } catch (IOException e) {
            throw new UncheckedIOException("PostgreSQL cannot be restarted", e);
        }
    }

    @Override
    public synchronized void kill() {
        try {
            server.kill();
            alive = false;
        } catch (Exception e) {
            throw new IllegalStateException("PostgreSQL cannot be killed", e);
        }
    }

    @Override
    public synchronized boolean isAlive() {
        return alive;
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (Exception e) {
            throw new IllegalStateException("PostgreSQL failed to stop", e);
        }
    }
}

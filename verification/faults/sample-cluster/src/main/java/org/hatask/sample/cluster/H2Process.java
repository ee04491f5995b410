package org.hatask.sample.cluster;

import java.nio.file.Path;
import java.sql.SQLException;
import org.hatask.support.jdbc.Scripts;
import org.hatask.support.process.JavaProcess;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The H2 database server. A separate process lets the database survive the death of any node. */
final class H2Process {

    private final JavaProcess process;
    private final Database database;

    H2Process(Path directory, int port) {
        this.process = DeskCluster.jvm("database", "org.h2.tools.Server", directory)
                .options("-Dh2.bindAddress=127.0.0.1")
                .arguments("-tcp", "-tcpPort", Integer.toString(port), "-ifNotExists")
                .arguments("-baseDir", directory.resolve("h2").toString())
                .build();
        // A writer can wait for a row lock for longer than H2's default of one second.
        this.database = new Database(
                "jdbc:h2:tcp://127.0.0.1:" + port + "/./desk;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000", "sa", "");
    }

    Database database() {
        return database;
    }

    JavaProcess process() {
        return process;
    }

    /** @throws ClusterException with the end of the log, if the server does not start */
    void startAndAwait() {
        process.start();
        try {
            process.await("it accepts connections", Progress.TIMEOUT, this::acceptsConnections);
        } catch (IllegalStateException e) {
            throw new ClusterException(e.getMessage());
        }
        // The nodes start at once, and H2 can lose a table that two processes change.
        Scripts.run("h2", new DriverManagerDataSource(database.url(), database.user(), database.password()));
    }

    private boolean acceptsConnections() {
        try {
            database.connect().close();
            return true;
        } catch (SQLException e) {
            return false;
        }
    }
}

package org.hatask.support.jdbc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.support.process.Programs;

/** The database servers that tests can start from locally installed binaries. */
public enum DatabaseKind {
    POSTGRESQL("postgres"),
    MARIADB("mariadbd"),
    /** Started in front of a PostgreSQL server by {@link DatabaseServer#pgBouncer}. */
    PGBOUNCER("pgbouncer"),
    MYSQL("mysqld");

    private static final Path DEBIAN_POSTGRESQL = Path.of("/usr/lib/postgresql");

    private final String server;

    DatabaseKind(String server) {
        this.server = server;
    }

    /** Returns whether tests for this server run. In CI, a missing server fails the tests instead of skipping them. */
    boolean isExpected() {
        return find(server).isPresent() || Programs.areRequired();
    }

    String missingMessage() {
        return Programs.missingMessage(server);
    }

    Path server() {
        return binary(server);
    }

    /** Finds a program that is installed with the server. */
    Path binary(String name) {
        return find(name).orElseThrow(() -> Programs.missing(name));
    }

    /** Searches the PATH and the default locations of Debian and MySQL. Ignores links to a program with another name. */
    private static Optional<Path> find(String binary) {
        List<Path> places = new ArrayList<>(Programs.places().toList());
        if (Files.isDirectory(DEBIAN_POSTGRESQL)) {
            try (Stream<Path> versions = Files.list(DEBIAN_POSTGRESQL)) {
                versions.sorted(Comparator.reverseOrder())
                        .map(path -> path.resolve("bin"))
                        .forEach(places::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return places.stream()
                .map(place -> place.resolve(binary))
                .filter(Files::isExecutable)
                .map(DatabaseKind::real)
                .filter(path -> path.endsWith(binary))
                .findFirst();
    }

    private static Path real(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

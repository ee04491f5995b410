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

/** The database servers that tests can start from locally installed binaries. */
public enum DatabaseKind {
    POSTGRESQL("postgres", "On Debian: apt-get install --no-install-recommends postgresql"),
    MARIADB("mariadbd", "On Debian: apt-get install --no-install-recommends mariadb-server"),
    /** Started in front of a PostgreSQL server by {@link DatabaseServer#pgBouncer}. */
    PGBOUNCER("pgbouncer", "On Debian: apt-get install --no-install-recommends pgbouncer"),
    /** Debian has no package for MySQL. */
    MYSQL(
            "mysqld",
            "Unpack MySQL's own archive as /usr/local/mysql, or install it there from conda-forge, as .ci/install does");

    private static final Path DEBIAN_POSTGRESQL = Path.of("/usr/lib/postgresql");

    private final String server;
    private final String installHint;

    DatabaseKind(String server, String installHint) {
        this.server = server;
        this.installHint = installHint;
    }

    /**
     * Returns whether tests for this server run. In CI a missing server, except MySQL, fails the tests instead of skipping
     * them.
     */
    boolean isExpected() {
        return find(server).isPresent() || this != MYSQL && "true".equals(System.getenv("CI"));
    }

    String missingMessage() {
        return "There is no " + server + " on this machine. " + installHint;
    }

    Path server() {
        return binary(server);
    }

    /** Finds a program that is installed with the server. */
    Path binary(String name) {
        return find(name).orElseThrow(() -> new AssertionError(missingMessage()));
    }

    /** Searches the PATH and the default locations of Debian and MySQL. Ignores links to a program with another name. */
    private static Optional<Path> find(String binary) {
        List<Path> places = new ArrayList<>();
        for (String place : System.getenv("PATH").split(":")) {
            places.add(Path.of(place));
        }
        places.add(Path.of("/usr/sbin"));
        places.add(Path.of("/usr/local/mysql/bin"));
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

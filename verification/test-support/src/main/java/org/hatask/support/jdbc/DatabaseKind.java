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

/** Database servers that tests start, from the binaries of this machine. */
public enum DatabaseKind {
    POSTGRESQL("postgres", "On Debian: apt-get install --no-install-recommends postgresql"),
    MARIADB("mariadbd", "On Debian: apt-get install --no-install-recommends mariadb-server"),
    /** Started in front of a PostgreSQL server by {@link DatabaseServer#pgBouncer}. */
    PGBOUNCER("pgbouncer", "On Debian: apt-get install --no-install-recommends pgbouncer"),
    /** Debian has none. */
    MYSQL(
            "mysqld",
            "Unpack MySQL's own archive as /usr/local/mysql, or install it there from conda-forge, as .ci/install does");

    private static final Path OF_DEBIAN_POSTGRESQL = Path.of("/usr/lib/postgresql");

    private final String server;
    private final String cure;

    DatabaseKind(String server, String cure) {
        this.server = server;
        this.cure = cure;
    }

    /** Where the build must tell the truth, a test without its server is not skipped but fails. */
    boolean isExpected() {
        return find(server).isPresent() || this != MYSQL && "true".equals(System.getenv("CI"));
    }

    String isMissing() {
        return "There is no " + server + " on this machine. " + cure;
    }

    Path server() {
        return binary(server);
    }

    /** One of those that come with the server. */
    Path binary(String name) {
        return find(name).orElseThrow(() -> new AssertionError(isMissing()));
    }

    /** On the path, and where Debian and MySQL have it. A link to another server does not count. */
    private static Optional<Path> find(String binary) {
        List<Path> places = new ArrayList<>();
        for (String place : System.getenv("PATH").split(":")) {
            places.add(Path.of(place));
        }
        places.add(Path.of("/usr/sbin"));
        places.add(Path.of("/usr/local/mysql/bin"));
        if (Files.isDirectory(OF_DEBIAN_POSTGRESQL)) {
            try (Stream<Path> versions = Files.list(OF_DEBIAN_POSTGRESQL)) {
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

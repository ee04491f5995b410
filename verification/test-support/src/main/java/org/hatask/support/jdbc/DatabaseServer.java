package org.hatask.support.jdbc;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.support.process.FreePorts;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.FileSystemUtils;

/**
 * A database server of a test's own, from the binaries of this machine: a child process with its data in a new directory,
 * on a free port of the loopback address. It ends with the test, and with this process however that ends.
 */
public final class DatabaseServer implements AutoCloseable {

    private static final Duration START = Duration.ofSeconds(90);

    /** Beside another build MySQL has taken more than 90 s to make its data directory. */
    private static final Duration INITIALIZATION = Duration.ofMinutes(5);

    /**
     * Ends the server, and removes its data, when its own standard input ends: this process holds the other end. With every line
     * from there it starts the server again, which was killed. A signal to all processes of a terminal is no reason to leave before
     * that is done.
     */
    private static final String LEASH = """
            trap : HUP INT TERM
            signal=$1; shift
            "$@" </dev/null & server=$!
            while read -r again; do
              wait $server
              "$@" </dev/null & server=$!
            done
            kill -$signal $server; kill -CONT $server
            wait $server
            rm -rf "$PWD"
            """;

    /** Servers refuse to run as root, or should; "nobody" has this number everywhere. */
    private static final List<String> AS_NOBODY =
            List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--");

    private final Path directory;
    private final String url;
    private final String user;
    private final Process process;

    private DatabaseServer(Path directory, String url, String user, Process process) {
        this.directory = directory;
        this.url = url;
        this.user = user;
        this.process = process;
    }

    public static DatabaseServer of(DatabaseKind kind) throws Exception {
        return switch (kind) {
            case POSTGRESQL -> postgreSql();
            case PGBOUNCER -> throw new IllegalArgumentException("PgBouncer needs a server: call pgBouncer on it");
            case MARIADB -> mariaDb();
            case MYSQL -> mySql();
        };
    }

    /** Fast, since nothing has to outlive a crash of the machine. */
    public static DatabaseServer postgreSql() throws Exception {
        return postgreSql(false);
    }

    /** @param durable whether a commit waits for the disk */
    public static DatabaseServer postgreSql(boolean durable) throws Exception {
        Path server = DatabaseKind.POSTGRESQL.server();
        Path directory = newDirectory();
        Path data = directory.resolve("data");
        runToItsEnd(
                directory,
                server.resolveSibling("initdb").toString(),
                "--pgdata=" + data,
                "--username=test",
                "--auth=trust",
                "--encoding=UTF8",
                "--locale=C",
                "--no-sync");
        int port = FreePorts.one();
        // INT: a quick but orderly shutdown.
        Process process = start(
                directory,
                "INT",
                server.toString(),
                "-D",
                data.toString(),
                "-p",
                "" + port,
                "-c",
                "listen_addresses=127.0.0.1",
                "-c",
                "unix_socket_directories=",
                "-c",
                "fsync=" + (durable ? "on" : "off"));
        return new DatabaseServer(directory, "jdbc:postgresql://127.0.0.1:" + port + "/postgres", "test", process)
                .awaitStart();
    }

    /**
     * Starts PgBouncer in transaction mode in front of this PostgreSQL server. The caller closes it.
     *
     * @param sessions the number of server sessions that all clients share
     */
    public DatabaseServer pgBouncer(int sessions) throws Exception {
        Path program = DatabaseKind.PGBOUNCER.server();
        Path directory = newDirectory();
        int port = FreePorts.one();
        Path configuration =
                Files.writeString(directory.resolve("pgbouncer.ini"), """
                [databases]
                postgres = host=127.0.0.1 port=%d user=%s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %d
                unix_socket_dir =
                auth_type = any
                pool_mode = transaction
                default_pool_size = %d
                ignore_startup_parameters = extra_float_digits
                """.formatted(port(), user, port, sessions));
        // QUIT: does not wait for clients.
        Process process = start(directory, "QUIT", program.toString(), configuration.toString());
        return new DatabaseServer(directory, "jdbc:postgresql://127.0.0.1:" + port + "/postgres", user, process)
                .awaitStart();
    }

    private static DatabaseServer mariaDb() throws Exception {
        Path server = DatabaseKind.MARIADB.server();
        Path installer = DatabaseKind.MARIADB.binary("mariadb-install-db");
        Path directory = newDirectory();
        Path data = directory.resolve("data");
        runToItsEnd(
                directory,
                installer.toString(),
                "--no-defaults",
                "--datadir=" + data,
                "--auth-root-authentication-method=normal",
                "--skip-test-db",
                "--innodb-log-file-size=8M");
        int port = FreePorts.one();
        Process process = start(
                directory,
                "TERM",
                server.toString(),
                "--no-defaults",
                "--datadir=" + data,
                "--bind-address=127.0.0.1",
                "--port=" + port,
                "--socket=" + directory.resolve("socket"),
                "--innodb-log-file-size=8M",
                "--innodb-flush-log-at-trx-commit=0",
                "--skip-name-resolve");
        // The name of the superuser, here as in every MariaDB.
        return new DatabaseServer(directory, "jdbc:mariadb://127.0.0.1:" + port + "/mysql", "root", process)
                .awaitStart();
    }

    private static DatabaseServer mySql() throws Exception {
        Path server = DatabaseKind.MYSQL.server();
        Path directory = newDirectory();
        List<String> options = List.of(
                server.toString(),
                "--no-defaults",
                "--datadir=" + directory.resolve("data"),
                "--innodb-redo-log-capacity=8M",
                "--innodb-flush-log-at-trx-commit=0",
                "--disable-log-bin",
                // Tests make their tables anew: with these that takes a quarter of the time.
                "--innodb-flush-method=nosync",
                "--innodb-doublewrite=OFF",
                "--innodb-file-per-table=OFF",
                "--performance-schema=OFF",
                // Without certificates it talks in clear, so that a relay can read what passes.
                "--auto-generate-certs=OFF");
        Path first = Files.writeString(directory.resolve("first.sql"), "CREATE DATABASE test;");
        runToItsEnd(directory, with(options, "--initialize-insecure", "--init-file=" + first));
        int port = FreePorts.one();
        Process process = start(
                directory,
                "TERM",
                with(
                        options,
                        "--bind-address=127.0.0.1",
                        "--port=" + port,
                        "--socket=" + directory.resolve("socket"),
                        "--mysqlx=OFF"));
        return new DatabaseServer(directory, "jdbc:mysql://127.0.0.1:" + port + "/test", "root", process).awaitStart();
    }

    private static String[] with(List<String> options, String... more) {
        return Stream.concat(options.stream(), Stream.of(more)).toArray(String[]::new);
    }

    public String url() {
        return url;
    }

    /** Who may do everything, without a password. */
    public String user() {
        return user;
    }

    /**
     * @param parameters for the driver, as they stand after the question mark of its URL
     */
    public DataSource dataSource(String parameters) {
        return new DriverManagerDataSource(url + (parameters.isEmpty() ? "" : "?" + parameters), user, "");
    }

    /** On the loopback address. */
    public int port() {
        return URI.create(url.substring("jdbc:".length())).getPort();
    }

    /** From now on it neither answers nor refuses, until this is closed: as a machine that hangs. */
    public AutoCloseable freeze() throws Exception {
        List<String> servers = stop();
        return () -> signal("CONT", servers);
    }

    /** Ends all its processes at once, as a machine that fails. What it has written stays. */
    public void kill() throws Exception {
        signal("KILL", stop());
    }

    /** After {@link #kill}: with the same data, at the same address. Returns before it answers. */
    public void restart() throws IOException {
        OutputStream leash = process.getOutputStream();
        leash.write('\n');
        leash.flush();
    }

    /** The first process before the others, which it has started: then none begins, or is gone for good, meanwhile. */
    private List<String> stop() throws Exception {
        stop(process.children());
        return stop(process.descendants());
    }

    private static List<String> stop(Stream<ProcessHandle> processes) throws Exception {
        List<String> servers = processes.map(child -> "" + child.pid()).toList();
        signal("STOP", servers);
        // The signal is on its way only: until a thread of the server has its turn to stop, it goes on answering.
        await().atMost(START).until(() -> servers.stream().allMatch(DatabaseServer::isStopped));
        return servers;
    }

    private static boolean isStopped(String server) {
        try (Stream<Path> threads = Files.list(Path.of("/proc", server, "task"))) {
            // Z: it has ended.
            return threads.allMatch(thread -> "TZ".contains(stateOf(thread)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The letter after the name, which is in parentheses and may have any in it. */
    private static String stateOf(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            int name = stat.lastIndexOf(')');
            return stat.substring(name + 2, name + 3);
        } catch (IOException e) {
            return "Z"; // It has ended since it was listed.
        }
    }

    /** Those that have ended meanwhile do not matter. */
    private static void signal(String name, List<String> servers) throws Exception {
        if (servers.isEmpty()) {
            throw new IllegalStateException("the database has no processes");
        }
        List<String> command = new ArrayList<>(List.of("kill", "-" + name));
        command.addAll(servers);
        new ProcessBuilder(command).start().waitFor();
    }

    @Override
    public void close() throws Exception {
        process.getOutputStream().close();
        if (!process.waitFor(20, TimeUnit.SECONDS)) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().waitFor();
        }
        FileSystemUtils.deleteRecursively(directory);
    }

    private DatabaseServer awaitStart() throws Exception {
        try {
            await().atMost(START).until(this::answers);
            return this;
        } catch (RuntimeException e) {
            String log = Files.readString(directory.resolve("log"));
            close();
            throw new IllegalStateException("The server does not start:\n" + log, e);
        }
    }

    private boolean answers() {
        try {
            dataSource("").getConnection().close();
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    private static Process start(Path directory, String signal, String... server) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", LEASH, "sh", signal));
        command.addAll(List.of(server));
        return builder(directory, command).start();
    }

    private static void runToItsEnd(Path directory, String... command) throws Exception {
        Process process = builder(directory, List.of(command)).start();
        process.getOutputStream().close();
        if (!process.waitFor(INITIALIZATION.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly().waitFor();
            String log = Files.readString(directory.resolve("log"));
            FileSystemUtils.deleteRecursively(directory);
            throw new IllegalStateException(String.join(" ", command) + " failed:\n" + log);
        }
    }

    private static ProcessBuilder builder(Path directory, List<String> command) {
        List<String> all = new ArrayList<>(isRoot() ? AS_NOBODY : List.of());
        all.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(all);
        // A MariaDB or MySQL that starts deletes all temporary tables that it finds there, also those of other servers.
        builder.environment().put("TMPDIR", directory.toString());
        return builder.directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("log").toFile()));
    }

    /** Not below the build's directory, which another user may be unable to enter. */
    private static Path newDirectory() throws Exception {
        Path directory = Files.createTempDirectory(Path.of("/tmp"), "ha-database-");
        if (isRoot()) {
            Files.setAttribute(directory, "unix:uid", 65534);
        }
        return directory;
    }

    private static boolean isRoot() {
        return System.getProperty("user.name").equals("root");
    }
}

package org.hatask.internal.jdbc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.hatask.SchemaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.StringUtils;

/**
 * Checks the version of HA Task's tables in one database, and applies the missing scripts in order.
 *
 * <p>The last statement of each script adds its version to {@code ha_schema}. A script that breaks older nodes also deletes
 * their versions. Every statement must be repeatable, because MySQL and H2 keep the first part of an interrupted script.
 *
 * @param prefix replaces {@code ha_} in the names of tables and indexes; may start with a schema
 * @param mode what this node does about missing scripts; in an embedded database they are always applied
 * @param version the version that this node needs
 */
public record Schema(String prefix, Mode mode, int version) {

    /** States what a node does if {@code ha_schema} shows that scripts are missing. */
    public enum Mode {
        /** Applies the scripts. */
        CREATE,
        /** Fails, because the application's migrations must apply the scripts. */
        CHECK,
        /** Like {@link #CHECK}, but even the first check accepts an empty {@code ha_schema}, as a test leaves it after a truncation. */
        CHECK_UNLESS_EMPTY
    }

    /** The class path folder that has a folder of scripts for each database. */
    public static final String FOLDER = "org/hatask/jdbc";

    /** The valid prefixes. A prefix becomes part of SQL statements, and PostgreSQL cuts off names after 63 characters. */
    public static final String PREFIX_PATTERN = "([A-Za-z_][\\w$]*\\.)*[A-Za-z_][\\w$]{0,28}_";

    /** The remedy for a {@linkplain SqlStates#isSchemaError schema error} other than a missing table. */
    public static final String OTHER_CAUSES =
            "Check the privileges of the database user, that no table was changed, that"
                    + " this release of HA Task matches the tables, and that no proxy rejects or rewrites the SQL";

    /** The SQL state, in the class of schema errors, for tables that no longer list the version of this node. */
    private static final String WRONG_VERSION = "42HA1";

    private static final int CURRENT_VERSION = 4;

    /** An attempt can fail because a table is busy or, without a lock, because another process runs the same script. */
    private static final int ATTEMPTS = 10;

    /** Limits each statement of a script, and the wait for another node that applies a script. */
    private static final Duration SCRIPT_TIMEOUT = Duration.ofMinutes(2);

    /** Lets one node of this JVM at a time apply a script to an embedded database. */
    private static final ReentrantLock EMBEDDED_LOCK = new ReentrantLock();

    private static final Pattern TABLE = Pattern.compile("CREATE TABLE IF NOT EXISTS (\\S+)");
    private static final Pattern NAME = Pattern.compile("((?:INDEX|INDEX IF NOT EXISTS|CONSTRAINT) )?\\bha_");
    private static final Logger log = LoggerFactory.getLogger(Schema.class);

    public Schema {
        if (!prefix.matches(PREFIX_PATTERN)) {
            throw new IllegalArgumentException("'" + prefix + "' is not a table prefix such as ha_ or ops.ha_.");
        }
    }

    /** Describes the tables of this release. */
    public Schema(String prefix, Mode mode) {
        this(prefix, mode, CURRENT_VERSION);
    }

    /**
     * Applies the missing scripts if that is allowed, and checks the tables. Only reads if no script is missing. Several nodes may
     * call this method at the same time.
     *
     * @param probes queries without a condition, which fail unless the caller can use its tables
     * @param isFirstCheck false to accept an empty {@code ha_schema}, as {@link #requireVersion} does
     * @throws SQLException a {@linkplain SqlStates#isSchemaError schema error} if tables are missing or have another version
     */
    public void ensure(DedicatedConnection connection, List<String> probes, boolean isFirstCheck) throws SQLException {
        int failures = 0;
        for (int found = storedVersion(connection.jdbc()); found < version; found = storedVersion(connection.jdbc())) {
            if (mode != Mode.CREATE && !connection.dialect().isEmbedded()) {
                if (isFirstCheck ? mode == Mode.CHECK_UNLESS_EMPTY && found == 0 : found <= 0) {
                    break;
                }
                throw versionError(
                        found <= 0 ? "is missing or empty" : "has version " + found, SqlStates.MISSING_TABLE);
            }
            Duration usualTimeout = connection.networkTimeout();
            connection.setNetworkTimeout(SCRIPT_TIMEOUT);
            try {
                if (connection.dialect().isEmbedded()) {
                    applyNextScriptAlone(connection);
                } else {
                    connection.inTransaction(this::applyNextScript);
                }
            } catch (SQLException e) {
                if (++failures == ATTEMPTS || connection.isClosed()) {
                    throw e;
                }
                log.debug("Attempt {} to apply a script to the tables {}* failed", failures, prefix, e);
            }
            connection.setNetworkTimeout(usualTimeout);
        }
        for (String probe : probes) {
            connection.execute(probe + " WHERE 1 = 0");
        }
    }

    /** H2 has no lock that outlasts a change of a table, and two changes at once can lose the table. */
    private void applyNextScriptAlone(DedicatedConnection connection) throws SQLException {
        EMBEDDED_LOCK.lock();
        try {
            connection.inTransaction(this::applyNextScript);
        } finally {
            EMBEDDED_LOCK.unlock();
        }
    }

    /** Applies one script under a lock that ends with the connection. Returns false if other nodes have applied all scripts. */
    @SuppressWarnings("StringSplitter") // Drops the empty text after the last semicolon.
    private boolean applyNextScript(DedicatedConnection connection) throws SQLException {
        Dialect dialect = connection.dialect();
        List<String> unlock = dialect.lockSchema(connection.jdbc(), SCRIPT_TIMEOUT);
        try {
            int next = Math.max(0, storedVersion(connection.jdbc())) + 1;
            if (next > version) {
                return false;
            }
            for (String statement : script(dialect, next).split(";")) {
                connection.execute(statement);
            }
            // The next holder of the lock must see the new version.
            connection.jdbc().commit();
            log.info("Applied {} to the tables {}*", location(dialect, next), prefix);
            return true;
        } finally {
            if (!connection.isClosed()) {
                SqlSession.execute(connection.jdbc(), unlock);
            }
        }
    }

    /** Returns the highest stored version, 0 for an empty table, or -1 for a missing one. Throws if the tables are too new for this node. */
    private int storedVersion(Connection connection) throws SQLException {
        TreeSet<Integer> versions = new TreeSet<>(List.of(0));
        TreeSet<Integer> read = SqlSession.tryRun(connection, SqlStates::isMissingTable, any -> {
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT version FROM " + prefix + "schema")) {
                while (rows.next()) {
                    versions.add(rows.getInt(1));
                }
                return versions;
            }
        });
        if (versions.last() > version && !versions.contains(version)) {
            throw versionError(
                    "has the incompatible version " + versions.last() + " of a later release", WRONG_VERSION);
        }
        return read == null ? -1 : versions.last();
    }

    /** Throws a {@link SchemaException} if {@code ha_schema} lists only other versions. A test suite may have emptied the table. */
    public void requireVersion(List<Integer> listed, String dataSourceName, Dialect dialect) {
        if (!listed.isEmpty() && !listed.contains(version)) {
            throw problem(dataSourceName, dialect, versionError("lists the versions " + listed, WRONG_VERSION));
        }
    }

    private SQLException versionError(String finding, String state) {
        return new SQLException(
                prefix + "schema " + finding + ", but this release of HA Task needs version " + version + ".", state);
    }

    /** Returns the exception for a {@linkplain SqlStates#isSchemaError schema error}. */
    public SchemaException problem(String dataSourceName, Dialect dialect, SQLException error) {
        int dot = prefix.lastIndexOf('.');
        String namePrefix = prefix.substring(dot + 1);
        String remedy = SqlStates.isMissingTable(error)
                ? "Run the scripts up to " + location(dialect, version)
                        + " from the jar ha-jdbc, for example as migrations"
                        + (dot < 0 ? "" : ", in the schema " + prefix.substring(0, dot))
                        + (namePrefix.equals("ha_") ? "" : ", with ha_ replaced by " + namePrefix)
                        + (mode == Mode.CREATE ? "" : ", or set ha.jdbc.initialize-schema=always")
                        + (dot < 0 ? "" : ". Create that schema first")
                        + ". If the scripts have run, check the schema and the privileges of the database user."
                : WRONG_VERSION.equals(error.getSQLState())
                        ? "Deploy the release of HA Task that matches the tables, or undo their migration."
                        : OTHER_CAUSES + ". If a column is missing or differs, restore it as defined up to "
                                + location(dialect, version) + " in the jar ha-jdbc.";
        return new SchemaException(
                "The tables " + prefix + "* in the data source " + dataSourceName + " cannot be used: "
                        + error.getMessage(),
                remedy,
                error);
    }

    /** Returns the names of the tables that the scripts create. */
    public List<String> tables(Dialect dialect) {
        return IntStream.rangeClosed(1, version)
                .boxed()
                .flatMap(number -> TABLE.matcher(script(dialect, number)).results())
                .map(match -> match.group(1))
                .toList();
    }

    /** Returns one script with the configured prefix and without comments. */
    public String script(Dialect dialect, int number) {
        String script = read(dialect, number).replaceAll("--.*", "").strip();
        // The name of an index or a constraint has no schema.
        return NAME.matcher(script)
                .replaceAll(name -> Matcher.quoteReplacement(
                        name.group(1) == null ? prefix : name.group(1) + StringUtils.unqualify(prefix)));
    }

    String read(Dialect dialect, int number) {
        try {
            return new ClassPathResource(location(dialect, number), Schema.class.getClassLoader())
                    .getContentAsString(StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String location(Dialect dialect, int number) {
        return FOLDER + "/" + dialect.scriptFolder() + "/V" + number + "__ha_task.sql";
    }
}

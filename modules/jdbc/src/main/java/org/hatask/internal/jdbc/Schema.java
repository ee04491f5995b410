package org.hatask.internal.jdbc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.ClassPathResource;

/**
 * Creates and checks the tables of one component (the coordination store, the task store or the fence), as defined by
 * the component's SQL script. Runs only the statements whose table, index or version row is missing, because in
 * PostgreSQL even {@code CREATE INDEX IF NOT EXISTS} waits for all open transactions on the table, and blocks all later
 * ones. A <em>version row</em> records which version of the script was applied.
 *
 * @param folder the class path folder of the scripts; applications refer to this folder in their migrations
 * @param defaultTable the name of the main table in the scripts, which is also the prefix of the other names
 * @param table the configured name of the main table
 * @param otherTables the configured names of the tables that lack that prefix, by their names in the scripts
 */
public record Schema(String folder, String defaultTable, String table, Map<String, String> otherTables) {

    private static final Logger log = LoggerFactory.getLogger(Schema.class);

    private static final Pattern TABLE = Pattern.compile("CREATE TABLE IF NOT EXISTS (\\S+)");
    private static final Pattern INDEX = Pattern.compile("CREATE (?:UNIQUE )?INDEX IF NOT EXISTS (\\S+)\\s+ON (\\S+)");
    private static final Pattern VERSION = Pattern.compile("INSERT INTO (\\S+) \\(version\\) SELECT (\\d+)");

    /**
     * The maximum number of attempts to create the tables. Nodes that start together can make each other's attempts
     * fail. After each such failure, fewer objects are missing.
     */
    private static final int ATTEMPTS = 10;

    private static final int TIMEOUT_SECONDS = 2;
    private static final String LOCK_TIMEOUT = "500ms";

    public Schema(String folder, String defaultTable, String table) {
        this(folder, defaultTable, table, Map.of());
    }

    /** Returns the location of the script on the class path. */
    public String scriptLocation(Database database) {
        return folder.equals("org/hatask/jdbc")
                ? folder + "/" + database.script().replace("schema-", "").replace(".sql", "/V1__ha_task.sql")
                : folder + "/" + database.script();
    }

    /** Returns the script with the configured names. */
    public String script(Database database) {
        try {
            Map<String, String> names = names();
            String script = new ClassPathResource(scriptLocation(database), Schema.class.getClassLoader())
                    .getContentAsString(StandardCharsets.UTF_8)
                    .strip();
            String uses = "(INDEX |INDEX IF NOT EXISTS |TABLE IF NOT EXISTS |ON |INTO |FROM )("
                    + String.join("|", names.keySet()) + ")";
            return Pattern.compile(uses).matcher(script).replaceAll(use -> {
                String name = Objects.requireNonNull(names.get(use.group(2)));
                // The name of an index has no schema.
                return "$1"
                        + Matcher.quoteReplacement(
                                use.group(1).startsWith("INDEX") ? name.substring(name.lastIndexOf('.') + 1) : name);
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Map<String, String> names() {
        Map<String, String> names = new LinkedHashMap<>(Map.of(defaultTable, table));
        names.putAll(otherTables);
        return names;
    }

    /** Returns the remedy for missing or outdated tables, as a sentence. */
    public String remedy(Database database) {
        String replacements = names().entrySet().stream()
                .map(name -> name.getKey() + " replaced by " + name.getValue())
                .collect(Collectors.joining(" and "));
        return "Run the script " + scriptLocation(database) + " from the jar, for example as a migration"
                + (table.equals(defaultTable) ? "" : ", with " + replacements)
                + ", or set ha.jdbc.initialize-schema=always. If the tables exist, check their columns and "
                + "the privileges of the database user.";
    }

    /**
     * Creates the missing tables and indexes if allowed, and checks the result. Several nodes may call this method at
     * the same time.
     *
     * @param create whether to create missing objects; in H2 they are always created
     * @param probes queries that fail unless the tables have the expected columns
     * @throws SQLException with an SQL state that starts with 42 if the tables are missing or have another version
     */
    public void ensure(DedicatedConnection connection, boolean create, List<String> probes) throws SQLException {
        List<String> statements = Pattern.compile(";")
                .splitAsStream(script(connection.database()).replaceAll("(?m)--.*$", ""))
                .map(String::strip)
                .filter(statement -> !statement.isEmpty())
                .toList();
        boolean mayCreate = create || connection.database() == Database.H2;
        List<String> missing = missing(connection, statements);
        // Repeats while a table or the version row is missing. If only indexes are missing, they are added below.
        for (int attempt = 1; !missing.stream().allMatch(Schema::isIndex); attempt++) {
            if (!mayCreate) {
                throw new SQLException(describe(missing), "42S02");
            }
            try {
                run(connection, missing);
                log.info("Created the missing tables for {}", table);
                missing = List.of();
            } catch (SQLException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
                log.debug("Attempt {} to create the tables for {} failed", attempt, table, e);
                missing = missing(connection, statements);
            }
        }
        for (String probe : probes) {
            execute(connection.jdbc(), probe);
        }
        if (!missing.isEmpty()) {
            addIndexes(connection, mayCreate, missing);
        }
    }

    private static boolean isIndex(String statement) {
        return INDEX.matcher(statement).lookingAt();
    }

    private static String describe(List<String> missing) {
        List<String> tables = missing.stream()
                .map(TABLE::matcher)
                .filter(Matcher::lookingAt)
                .map(matcher -> matcher.group(1))
                .toList();
        return tables.isEmpty() ? "the version row is missing" : "missing tables: " + String.join(", ", tables);
    }

    /** Creates missing indexes or logs a warning. Startup continues, because the node works without an index. */
    private void addIndexes(DedicatedConnection connection, boolean mayCreate, List<String> indexes)
            throws SQLException {
        String reason = "ha.jdbc.initialize-schema is not set to always";
        if (mayCreate) {
            try {
                run(connection, indexes);
                return;
            } catch (SQLException e) {
                reason = e.getMessage();
            }
        }
        // The indexes of H2 are not checked, so they may exist already.
        if (connection.database() != Database.H2) {
            log.warn(
                    "Indexes for {} are missing and were not created ({}). Queries will be slow with many rows. Run: {};",
                    table,
                    reason,
                    String.join("; ", indexes).replace("INDEX IF", "INDEX CONCURRENTLY IF"));
        }
    }

    private static List<String> missing(DedicatedConnection connection, List<String> statements) throws SQLException {
        List<String> missing = new ArrayList<>();
        for (String statement : statements) {
            if (!isApplied(connection, statement)) {
                missing.add(statement);
            }
        }
        return missing;
    }

    private static boolean isApplied(DedicatedConnection connection, String statement) throws SQLException {
        Matcher table = TABLE.matcher(statement);
        Matcher index = INDEX.matcher(statement);
        Matcher version = VERSION.matcher(statement);
        try {
            if (table.lookingAt()) {
                execute(connection.jdbc(), "SELECT 1 FROM " + table.group(1) + " WHERE 1 = 0");
                return true;
            } else if (index.lookingAt()) {
                // MySQL's indexes are part of their tables. H2 takes no lock for an index that exists.
                return connection.database() == Database.POSTGRESQL
                        && hasIndex(connection.jdbc(), index.group(2), index.group(1));
            } else if (version.lookingAt()) {
                return hasVersion(connection.jdbc(), version.group(1), Integer.parseInt(version.group(2)));
            }
        } catch (SQLException e) {
            if (SqlStates.isMissingTable(e)) {
                return false;
            }
            throw e;
        }
        throw new IllegalStateException("A schema script has an unsupported statement: " + statement);
    }

    private static boolean hasIndex(Connection connection, String table, String index) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT to_regclass(?) IS NOT NULL")) {
            statement.setString(1, table.substring(0, table.lastIndexOf('.') + 1) + index);
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() && rows.getBoolean(1);
            }
        }
    }

    /**
     * Returns whether the version table lists the expected version. Returns false if the table is empty, and throws if
     * the table lists only other versions. A compatible migration adds its version and keeps the older rows.
     */
    private static boolean hasVersion(Connection connection, String table, int expected) throws SQLException {
        List<Integer> versions = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT version FROM " + table + " ORDER BY version")) {
            while (rows.next()) {
                versions.add(rows.getInt(1));
            }
        }
        if (!versions.isEmpty() && !versions.contains(expected)) {
            throw new SQLException(
                    table + " has the schema version " + versions + ", but this release of HA Task needs version "
                            + expected
                            + ". The script does not change existing tables. Use the release that matches the"
                            + " tables, or drop the tables when their data is no longer needed, and create them again",
                    "42000");
        }
        return !versions.isEmpty();
    }

    private static void run(DedicatedConnection connection, List<String> statements) throws SQLException {
        connection.inTransaction(ignored -> {
            if (connection.database() == Database.POSTGRESQL) {
                execute(connection.jdbc(), "SET LOCAL lock_timeout = '" + LOCK_TIMEOUT + "'");
            }
            for (String statement : statements) {
                execute(connection.jdbc(), statement);
            }
            return true;
        });
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            Database.of(connection).setTimeout(statement, TIMEOUT_SECONDS);
            statement.execute(sql);
        }
    }
}

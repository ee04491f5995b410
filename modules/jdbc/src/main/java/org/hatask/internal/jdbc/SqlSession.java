package org.hatask.internal.jdbc;

import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.Chunks;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.SqlParameterValue;

/**
 * Runs {@linkplain SqlTemplates statement templates} on one given connection. Does not commit, configure or close the
 * connection, and throws the driver's exceptions untranslated. An instance is used by one thread.
 *
 * <p>A parameter is a single value, a non-empty list for {@code IN (:list)}, or an array if the dialect uses arrays. Use {@link
 * #nullable} for a value that may be null. A time is an {@link Instant}, and is read with {@link SqlTimes}.
 *
 * @param timeoutSeconds the timeout of each statement; 0 keeps the connection's default
 * @param cachePlans false to make the database plan every execution, which avoids outdated plans on the application's
 *     connections, where {@link DedicatedConnection#discardOldPlans} is not allowed
 */
public record SqlSession(Connection connection, SqlTemplates templates, int timeoutSeconds, boolean cachePlans) {

    /** The largest size of a list parameter. */
    public static final int MAX_LIST = 512;

    /**
     * The maximum length of the texts in a statement with several rows, in characters. After encoding and encryption, that is about
     * one megabyte at most, and far below the default {@code max_allowed_packet} of MySQL and MariaDB.
     */
    private static final int MAX_STATEMENT_LENGTH = 250_000;

    public Dialect dialect() {
        return templates.dialect();
    }

    public SqlSession withCachedPlans() {
        return new SqlSession(connection, templates, timeoutSeconds, true);
    }

    /** Runs a query, or several if the driver allows it, and maps each row. */
    public <T> List<T> query(String template, Map<String, ?> parameters, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        return withStatement(template, parameters, statement -> {
            List<T> mapped = new ArrayList<>();
            boolean isQuery = statement.execute();
            while (isQuery || statement.getUpdateCount() >= 0) {
                if (isQuery) {
                    ResultSet rows = statement.getResultSet(); // Closed by getMoreResults.
                    while (rows.next()) {
                        mapped.add(mapper.run(rows));
                    }
                }
                isQuery = statement.getMoreResults();
            }
            return mapped;
        });
    }

    /** Runs a statement and returns the number of changed rows. */
    public int update(String template, Map<String, ?> parameters) throws SQLException {
        return withStatement(template, parameters, PreparedStatement::executeUpdate);
    }

    /**
     * Inserts the rows with one statement. Unlike a {@link #batch}, this is atomic without a transaction.
     *
     * @param insertInto the template up to the end of its columns
     * @param values the template for one row, in parentheses. No parameter may be a list
     */
    public void insertRows(String insertInto, String values, List<Map<String, Object>> rows) throws SQLException {
        String allValues = String.join(", ", Collections.nCopies(rows.size(), templates.sql(values)));
        runWithAllRows(templates.sql(insertInto) + " VALUES " + allValues, values, rows);
    }

    /** Runs SQL that has the parameters of the template once for each row. */
    private void runWithAllRows(String sql, String template, List<? extends Map<String, ?>> rows) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            setTimeout(statement);
            int index = 1;
            for (Map<String, ?> row : rows) {
                index = bind(statement, index, templates.parsed(template), row);
            }
            statement.executeUpdate();
        }
    }

    /** Returns whether the statement returns a row. */
    public boolean exists(String template, Map<String, ?> parameters) throws SQLException {
        return !query(template, parameters, row -> true).isEmpty();
    }

    /** Runs an insert that ends with {@code {skipDuplicate}}. The transaction stays usable if the row exists. */
    public void insertIfAbsent(String template, Map<String, ?> row) throws SQLException {
        insertIfAbsent(() -> update(template, row));
    }

    /** Works like {@link #insertIfAbsent(String, Map)} for an insert that the caller executes. */
    public void insertIfAbsent(SqlCallback.Action insert) throws SQLException {
        if (skipsDuplicates()) {
            insert.run();
            return;
        }
        tryRun(connection, SqlStates::isConstraintViolation, any -> {
            insert.run();
            return true;
        });
    }

    /** Runs the work, and returns null after an expected error. A savepoint keeps that error from aborting the transaction. */
    static <T> @Nullable T tryRun(
            Connection connection, Predicate<SQLException> isExpected, SqlCallback<Connection, T> work)
            throws SQLException {
        Savepoint before = trySetSavepoint(connection);
        T result = null;
        try {
            result = work.run(connection);
        } catch (SQLException e) {
            if (!isExpected.test(e)) {
                throw e;
            } else if (before != null) {
                connection.rollback(before);
            }
        }
        if (before != null) {
            connection.releaseSavepoint(before);
        }
        return result;
    }

    private static @Nullable Savepoint trySetSavepoint(Connection connection) {
        try {
            return connection.getAutoCommit() ? null : connection.setSavepoint();
        } catch (SQLException e) {
            return null; // A JTA transaction may forbid savepoints. Any other cause also fails the next statement.
        }
    }

    /**
     * Works like {@link #insertIfAbsent(String, Map)} for each row, if possible in one batch. Sets no savepoints, so a database without
     * {@code {skipDuplicate}} must undo only the failed insert. H2 does, and would visit all earlier savepoints for each duplicate.
     */
    public void insertAllIfAbsent(String template, List<Map<String, ?>> rows) throws SQLException {
        if (skipsDuplicates()) {
            batch(template, rows, row -> row);
            return;
        }
        for (Map<String, ?> row : rows) {
            try {
                update(template, row);
            } catch (SQLException e) {
                if (!SqlStates.isConstraintViolation(e)) {
                    throw e;
                }
            }
        }
    }

    private boolean skipsDuplicates() {
        return !dialect().skipDuplicate("id").isEmpty();
    }

    /** Runs a statement for each item, in batches that the dialect may {@linkplain Dialect#mergeBatch merge}. No parameter may be a list. */
    public <T> void batch(String template, Collection<T> items, Function<T, Map<String, ?>> parameters)
            throws SQLException {
        for (List<Map<String, ?>> rows :
                perStatement(items.stream().map(parameters).toList(), SqlSession::textLength)) {
            String merged = rows.size() > 1 ? dialect().mergeBatch(templates.sql(template), rows.size()) : null;
            if (merged != null) {
                runWithAllRows(merged, template, rows);
            } else {
                runBatch(template, rows);
            }
        }
    }

    private static long textLength(Map<String, ?> row) {
        return row.values().stream()
                .mapToLong(value -> value instanceof String text ? text.length() : 0)
                .sum();
    }

    private void runBatch(String template, List<Map<String, ?>> rows) throws SQLException {
        String sql = templates.sql(template);
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            if (timeoutSeconds > 0) {
                dialect().setBatchTimeout(statement, timeoutSeconds);
            }
            setPlanCaching(statement, sql);
            for (Map<String, ?> row : rows) {
                bind(statement, 1, templates.parsed(template), row);
                statement.addBatch();
            }
            statement.executeBatch();
        } catch (BatchUpdateException e) {
            // This exception only reports that the batch failed. The next exception has the reason.
            throw Objects.requireNonNullElse(e.getNextException(), e);
        }
    }

    /** Prepares a statement and passes the statement to the callback for execution. */
    public <T> T withStatement(String template, Map<String, ?> parameters, SqlCallback<PreparedStatement, T> callback)
            throws SQLException {
        ParsedTemplate parsed = templates.parsed(template);
        String sql = parsed.sqlFor(parameters);
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            setTimeout(statement);
            setPlanCaching(statement, sql);
            bind(statement, 1, parsed, parameters);
            return callback.run(statement);
        }
    }

    /** Runs plain statements without parameters or a timeout. */
    public static void execute(Connection connection, List<String> statements) throws SQLException {
        for (String sql : statements) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
            }
        }
    }

    /** Runs a plain query, and returns its first value; null if there is no row. */
    public static @Nullable String queryText(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            return row.next() ? row.getString(1) : null;
        }
    }

    /** Attaches the {@linkplain java.sql.Types SQL type} to a null value. */
    public static Object nullable(@Nullable Object value, int sqlType) {
        return value == null ? new SqlParameterValue(sqlType, null) : value;
    }

    /** Splits values into lists of at most {@link #MAX_LIST}. */
    public static <T> List<List<T>> partition(List<T> values) {
        return Chunks.of(values, MAX_LIST);
    }

    /** Divides items into the rows of each statement. A very long item has a statement of its own. */
    public static <T> List<List<T>> perStatement(List<T> items, ToLongFunction<T> textLength) {
        if (items.size() == 1) {
            return List.of(items);
        }
        List<List<T>> statements = new ArrayList<>();
        List<T> rows = new ArrayList<>();
        long length = 0;
        for (T item : items) {
            long added = textLength.applyAsLong(item);
            if (statements.isEmpty() || rows.size() == MAX_LIST || length + added > MAX_STATEMENT_LENGTH) {
                rows = new ArrayList<>();
                statements.add(rows);
                length = 0;
            }
            rows.add(item);
            length += added;
        }
        return statements;
    }

    /**
     * Repeats the last value until there are 1, 8, 32, 128 or 512 values. A statement with a list then has only five
     * different SQL texts, which keeps statement caches small.
     */
    public static <T> List<T> pad(List<T> values) {
        int size = 1;
        while (size < values.size()) {
            size = Math.max(8, size * 4);
        }
        List<T> padded = new ArrayList<>(values);
        padded.addAll(Collections.nCopies(size - values.size(), values.get(values.size() - 1)));
        return padded;
    }

    /** Joins copies of a template, with each {@code #} replaced by the number of the copy, from 0. */
    public static String repeat(String template, String separator, int copies) {
        return IntStream.range(0, copies)
                .mapToObj(i -> template.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(separator));
    }

    /** Binds the parameters from the first index on, and returns the next free index. */
    private int bind(PreparedStatement statement, int first, ParsedTemplate parsed, Map<String, ?> parameters)
            throws SQLException {
        int index = first;
        for (String name : parsed.parameters()) {
            Object value = parameters.get(name);
            if (value == null) {
                throw new IllegalArgumentException("The SQL parameter " + name + " has no value.");
            } else if (value instanceof List<?> list) {
                for (Object element : pad(list)) {
                    bindValue(statement, index++, element);
                }
            } else {
                bindValue(statement, index++, value);
            }
        }
        return index;
    }

    private void bindValue(PreparedStatement statement, int index, Object value) throws SQLException {
        switch (value) {
            case String text -> statement.setString(index, withoutNul(text));
            case Long number -> statement.setLong(index, number);
            case Boolean flag -> statement.setBoolean(index, flag);
            case SqlParameterValue absent -> statement.setNull(index, absent.getSqlType());
            case Instant time -> statement.setObject(index, dialect().timeParameter(SqlTimes.clamp(time)));
            case Instant[] times ->
                statement.setObject(
                        index, Stream.of(times).map(SqlTimes::arrayElement).toArray(String[]::new));
            case String[] texts ->
                statement.setObject(
                        index, Stream.of(texts).map(SqlSession::withoutNul).toArray(String[]::new));
            case null, default -> statement.setObject(index, value);
        }
    }

    /** Replaces the character NUL, which PostgreSQL rejects. A NUL in a progress text must not prevent a task from finishing. */
    private static @Nullable String withoutNul(@Nullable String text) {
        return text == null ? null : text.replace('\0', '\uFFFD');
    }

    private void setTimeout(Statement statement) throws SQLException {
        if (timeoutSeconds > 0) {
            dialect().setTimeout(statement, timeoutSeconds);
        }
    }

    private void setPlanCaching(Statement statement, String sql) throws SQLException {
        if (!cachePlans) {
            dialect().avoidCachedPlan(statement, sql);
        }
    }
}

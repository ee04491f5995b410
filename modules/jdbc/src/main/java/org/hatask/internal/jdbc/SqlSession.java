package org.hatask.internal.jdbc;

import java.lang.reflect.Method;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.jdbc.SqlDialect.Expanded;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.SqlParameterValue;
import org.springframework.jdbc.core.namedparam.MapSqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Runs {@linkplain SqlDialect statement templates} on one given connection. Does not commit, configure or close the
 * connection, and throws the driver's exceptions untranslated. An instance is used by one thread.
 *
 * <p>A parameter is a single value, a non-empty list for {@code IN (:list)}, or an array for PostgreSQL. Use {@link
 * #nullable} for a value that may be null. A time is an {@link Instant}, and is read with {@link SqlTimes}.
 *
 * @param timeoutSeconds the timeout of each statement; 0 keeps the connection's default
 * @param cachePlans false to make PostgreSQL plan every execution, which avoids outdated plans on the application's
 *     connections, where {@link DedicatedConnection#discardOldPlans} is not allowed
 */
public record SqlSession(Connection connection, SqlDialect dialect, int timeoutSeconds, boolean cachePlans) {

    /** The largest size of a list parameter. */
    public static final int MAX_LIST = 512;

    /**
     * The driver method that sets after how many executions a statement is prepared on the server; 0 means never. Null
     * if the application does not have PostgreSQL's driver.
     */
    private static final @Nullable Method SET_PREPARE_THRESHOLD = ClassUtils.isPresent(
                    "org.postgresql.PGStatement", SqlSession.class.getClassLoader())
            ? ClassUtils.getMethod(
                    ClassUtils.resolveClassName("org.postgresql.PGStatement", SqlSession.class.getClassLoader()),
                    "setPrepareThreshold",
                    int.class)
            : null;

    public Database database() {
        return dialect.database();
    }

    /** Runs a query, or several in PostgreSQL, and maps each row. */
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

    /** Runs a statement for each item, in one batch. No parameter may be a list. */
    public <T> void batch(String template, Collection<T> items, Function<T, Map<String, ?>> parameters)
            throws SQLException {
        if (items.isEmpty()) {
            return;
        }
        Expanded expanded = dialect.expanded(template);
        try (PreparedStatement statement = connection.prepareStatement(expanded.sql())) {
            // MariaDB's driver sends a timeout as a prefix of the statement, which its bulk protocol rejects.
            if (database() != Database.MYSQL) {
                setTimeout(statement);
            }
            setPlanCaching(statement, expanded.sql());
            for (T item : items) {
                bind(statement, expanded, parameters.apply(item));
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
        Expanded expanded = dialect.expanded(template);
        String sql = expandLists(expanded, parameters);
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            setTimeout(statement);
            setPlanCaching(statement, sql);
            bind(statement, expanded, parameters);
            return callback.run(statement);
        }
    }

    /** Attaches the {@linkplain java.sql.Types SQL type} to a null value. */
    public static Object nullable(@Nullable Object value, int sqlType) {
        return value == null ? new SqlParameterValue(sqlType, null) : value;
    }

    /** Splits values into lists of at most {@link #MAX_LIST}. */
    public static <T> List<List<T>> partition(List<T> values) {
        List<List<T>> parts = new ArrayList<>();
        for (int from = 0; from < values.size(); from += MAX_LIST) {
            parts.add(values.subList(from, Math.min(values.size(), from + MAX_LIST)));
        }
        return parts;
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

    /** Returns the SQL with a question mark for each element of the {@linkplain #pad padded} lists. */
    private static String expandLists(Expanded expanded, Map<String, ?> parameters) {
        MapSqlParameterSource lists = new MapSqlParameterSource();
        parameters.forEach((name, value) -> {
            if (value instanceof List<?> list) {
                lists.addValue(name, pad(list));
            }
        });
        return lists.hasValues()
                ? NamedParameterUtils.substituteNamedParameters(expanded.parsed(), lists)
                : expanded.sql();
    }

    private void bind(PreparedStatement statement, Expanded expanded, Map<String, ?> parameters) throws SQLException {
        int index = 1;
        for (String name : expanded.names()) {
            Object value = Objects.requireNonNull(parameters.get(name), name);
            for (Object element : value instanceof List<?> list ? pad(list) : List.of(value)) {
                bindValue(statement, index++, element);
            }
        }
    }

    private void bindValue(PreparedStatement statement, int index, Object value) throws SQLException {
        if (value instanceof String text) {
            statement.setString(index, withoutNul(text));
        } else if (value instanceof SqlParameterValue absent) {
            statement.setNull(index, absent.getSqlType());
        } else if (value instanceof Instant time) {
            statement.setObject(index, SqlTimes.parameter(time, database()));
        } else if (value instanceof Instant[] times) {
            statement.setObject(
                    index, Stream.of(times).map(SqlTimes::arrayElement).toArray(String[]::new));
        } else if (value instanceof String[] texts) {
            statement.setObject(
                    index, Stream.of(texts).map(SqlSession::withoutNul).toArray(String[]::new));
        } else {
            statement.setObject(index, value);
        }
    }

    /** Replaces the character NUL, which PostgreSQL rejects. A NUL in a progress text must not prevent a task from finishing. */
    private static @Nullable String withoutNul(@Nullable String text) {
        return text == null ? null : text.replace('\0', '\uFFFD');
    }

    private void setTimeout(Statement statement) throws SQLException {
        if (timeoutSeconds > 0) {
            database().setTimeout(statement, timeoutSeconds);
        }
    }

    private void setPlanCaching(Statement statement, String sql) throws SQLException {
        // An insert has only one possible plan.
        boolean replanned = database() == Database.POSTGRESQL && !cachePlans && !sql.startsWith("INSERT");
        Method method = SET_PREPARE_THRESHOLD;
        if (replanned && method != null && statement.isWrapperFor(method.getDeclaringClass())) {
            // Affects only this statement object, and leaves nothing in the session.
            ReflectionUtils.invokeMethod(method, statement.unwrap(method.getDeclaringClass()), 0);
        }
    }
}

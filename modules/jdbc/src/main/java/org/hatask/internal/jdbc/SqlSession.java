package org.hatask.internal.jdbc;

import java.lang.reflect.Method;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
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
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.SqlParameterValue;
import org.springframework.jdbc.core.namedparam.MapSqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.core.namedparam.SqlParameterSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Runs {@linkplain SqlDialect statement templates} on one given connection, through Spring's {@link
 * NamedParameterJdbcTemplate}. Does not commit, configure or close the connection, and throws the driver's exceptions
 * untranslated. An instance is used by one thread.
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
     * A dummy data source. Spring's template looks up its connection by data source, so a statement's connection is
     * bound to the thread under this key. This data source never opens a connection.
     */
    private static final DataSource BINDING_KEY = new SingleConnectionDataSource();

    private static final NamedParameterJdbcTemplate JDBC = new NamedParameterJdbcTemplate(new BoundTemplate());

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

    /** Runs a query and maps each row. */
    public <T> List<T> query(String template, Map<String, ?> parameters, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        return execute(template, false, sql -> JDBC.query(sql, source(parameters), (row, number) -> mapper.run(row)));
    }

    /** Runs a statement and returns the number of changed rows. */
    public int update(String template, Map<String, ?> parameters) throws SQLException {
        return execute(template, false, sql -> JDBC.update(sql, source(parameters)));
    }

    /** Runs a statement for each item, in one batch. */
    public <T> void batch(String template, Collection<T> items, Function<T, Map<String, ?>> parameters)
            throws SQLException {
        if (items.isEmpty()) {
            return;
        }
        SqlParameterSource[] sources =
                items.stream().map(parameters).map(this::source).toArray(SqlParameterSource[]::new);
        execute(template, true, sql -> JDBC.batchUpdate(sql, sources));
    }

    /** Prepares a statement and passes the statement to the callback for execution. */
    public <T> T withStatement(String template, Map<String, ?> parameters, SqlCallback<PreparedStatement, T> callback)
            throws SQLException {
        return execute(
                template, false, sql -> Objects.requireNonNull(JDBC.execute(sql, source(parameters), callback::run)));
    }

    /**
     * Attaches the {@linkplain java.sql.Types SQL type} to a null value. Otherwise Spring would query the database for
     * the type.
     */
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

    private SqlParameterSource source(Map<String, ?> parameters) {
        MapSqlParameterSource source = new MapSqlParameterSource();
        parameters.forEach((name, value) -> source.addValue(name, toJdbcValue(value)));
        return source;
    }

    /**
     * Pads lists, and replaces the character NUL, which PostgreSQL rejects. A NUL in a progress text must not prevent a
     * task from finishing.
     */
    private @Nullable Object toJdbcValue(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return pad(list.stream().map(this::toJdbcValue).toList());
        } else if (value instanceof Instant time) {
            return SqlTimes.parameter(time, database());
        } else if (value instanceof SqlParameterValue typed && typed.getSqlType() == Types.TIMESTAMP) {
            // Spring applies the type of a null in the first row of a batch to the times in the other rows.
            return nullable(null, database() == Database.MYSQL ? Types.VARCHAR : Types.TIMESTAMP_WITH_TIMEZONE);
        } else if (value instanceof Instant[] times) {
            return Stream.of(times).map(SqlTimes::arrayElement).toArray(String[]::new);
        } else if (value instanceof String[] texts) {
            return Stream.of(texts).map(this::toJdbcValue).toArray(String[]::new);
        }
        return value instanceof String text ? text.replace('\0', '\uFFFD') : value;
    }

    /**
     * Binds the connection to the thread as a transaction manager does. Otherwise Spring would enlist the connection in
     * the thread's current transaction.
     */
    private <T> T execute(String template, boolean batch, Function<String, T> call) throws SQLException {
        String sql = dialect.sql(template);
        TransactionSynchronizationManager.bindResource(BINDING_KEY, new Binding(this, sql, batch));
        try {
            return call.apply(sql);
        } catch (UncategorizedSQLException e) {
            SQLException cause = Objects.requireNonNull(e.getSQLException());
            // A BatchUpdateException only reports that the batch failed. The next exception has the reason.
            throw cause instanceof BatchUpdateException && cause.getNextException() != null
                    ? cause.getNextException()
                    : cause;
        } finally {
            TransactionSynchronizationManager.unbindResource(BINDING_KEY);
        }
    }

    /** The connection and the settings of the statement that the thread is running. */
    private static final class Binding extends ConnectionHolder {

        private final SqlSession session;
        private final boolean hasTimeout;
        private final boolean replanned;

        Binding(SqlSession session, String sql, boolean batch) {
            super(session.connection());
            this.session = session;
            // MariaDB's driver sends a timeout as a prefix of the statement, which its bulk protocol rejects.
            hasTimeout = session.timeoutSeconds() > 0 && !(batch && session.database() == Database.MYSQL);
            // An insert has only one possible plan.
            replanned = session.database() == Database.POSTGRESQL && !session.cachePlans() && !sql.startsWith("INSERT");
        }

        void configure(Statement statement) throws SQLException {
            if (hasTimeout) {
                session.database().setTimeout(statement, session.timeoutSeconds());
            }
            Method method = SET_PREPARE_THRESHOLD;
            if (replanned && method != null && statement.isWrapperFor(method.getDeclaringClass())) {
                // Affects only this statement object, and leaves nothing in the session.
                ReflectionUtils.invokeMethod(method, statement.unwrap(method.getDeclaringClass()), 0);
            }
        }
    }

    /**
     * Applies the settings of the thread's {@link Binding}, and wraps every SQL error in the one exception type that
     * {@code execute} unwraps.
     */
    private static final class BoundTemplate extends JdbcTemplate {

        BoundTemplate() {
            super(BINDING_KEY);
        }

        @Override
        protected void applyStatementSettings(Statement statement) throws SQLException {
            ((Binding) Objects.requireNonNull(TransactionSynchronizationManager.getResource(BINDING_KEY)))
                    .configure(statement);
        }

        @Override
        protected DataAccessException translateException(String task, @Nullable String sql, SQLException e) {
            return new UncategorizedSQLException(task, sql, e);
        }
    }
}

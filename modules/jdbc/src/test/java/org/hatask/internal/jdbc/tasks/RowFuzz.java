package org.hatask.internal.jdbc.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.code_intelligence.jazzer.junit.DictionaryEntries;
import com.code_intelligence.jazzer.junit.FuzzTest;
import com.fasterxml.jackson.databind.JsonNode;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.context.ContextRegistry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.TaskResultException;
import org.hatask.TaskState;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.execute.StoredContext;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.tracing.PropagatedContext;
import org.hatask.internal.tracing.ThreadLocalValue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Overwrites one column of a stored task, and processes the row as a node does. The first byte of the input selects the
 * column, and the rest is the value. The row must be processed or rejected within the time limit.
 */
@Tag("fuzz")
class RowFuzz {

    record Pair(Object left, Set<Pair> others, JsonNode tree) {}

    static class Desk {

        @HaTask
        public Object work(Object value) {
            return value;
        }
    }

    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final Lease LEASE = new Lease("w.1", "n1");
    private static final TaskFailure FAILURE = new TaskFailure(TaskFailure.Kind.THREW, "no", null);

    private static final TaskDefinition TASK = Tasks.of(Desk.class, "work");
    private static final ContextRegistry REGISTRY =
            new ContextRegistry().registerThreadLocalAccessor("tenant", new ThreadLocal<>());
    private static final PropagatedContext CONTEXT = new PropagatedContext(
            List.of(), () -> ThreadLocalValue.findAll(REGISTRY), List.of(), RowFuzz.class.getClassLoader());

    /** The columns with a format of their own come first, so that the seeds keep their meaning when columns are added. */
    private static final String FIRST = "'ARGUMENTS', 'RESULT', 'FAILURE', 'ATTEMPTS', 'PROGRESS', 'CALLER_CONTEXT'";

    private static HikariDataSource database;
    private static JdbcTemplate jdbc;
    private static JdbcTaskStore store;
    private static List<Map<String, Object>> columns;

    @BeforeAll
    static void open() {
        database = JdbcTaskStoreFixture.newPool(
                new DriverManagerDataSource("jdbc:h2:mem:rows;DB_CLOSE_DELAY=-1;QUERY_CACHE_SIZE=200", "sa", ""));
        jdbc = new JdbcTemplate(database);
        store = new JdbcTaskStore(database, JdbcTaskStoreFixture.settings());
        store.afterPropertiesSet();
        store.workers().register("w.1", "n1", "i1", Duration.ofDays(1));
        columns = jdbc.queryForList("SELECT column_name, data_type FROM information_schema.columns"
                + " WHERE table_name = 'HA_TASK' AND is_generated = 'NEVER'"
                + " ORDER BY column_name NOT IN (" + FIRST + "), column_name");
    }

    @AfterAll
    static void close() {
        store.close();
        database.close();
    }

    @DictionaryEntries({
        "{\".ref\":3}",
        "{\".type\":\"java.util.HashSet\",\".value\":[",
        "{\".type\":\"java.util.Map.of\",\".value\":[",
        "{\".type\":\"java.util.TreeSet\",\".value\":[null,",
        "{\".type\":\"org.hatask.internal.jdbc.tasks.RowFuzz$Pair\",\"others\":[",
        "{\".type\":\"java.sql.SQLException\",\".with\":[\"m\",\"s\",1],\".next\":",
        "\"tree\":[",
        "1e999999999",
        "9999-12-31T23:59:59Z",
        "RUNNING",
        "SUCCEEDED",
        "PARKED"
    })
    @FuzzTest(maxDuration = "20s")
    void aRowIsProcessedOrRefusedInTime(byte[] input) {
        assertTimeoutPreemptively(Duration.ofSeconds(10), () -> process(input));
    }

    private static void process(byte[] input) {
        if (input.length == 0) {
            return;
        }
        jdbc.update("DELETE FROM ha_task");
        jdbc.update("DELETE FROM ha_task_history");
        Instant before = store.now().minusSeconds(1);
        store.submit(List.of(TaskRecord.draft("t1", "work", "[1]", before, "n1", null, Duration.ZERO, null, 2)
                .toRecord()));
        Map<String, Object> column = columns.get(Byte.toUnsignedInt(input[0]) % columns.size());
        try {
            jdbc.update(
                    "UPDATE ha_task SET " + column.get("column_name") + " = ?",
                    value((String) column.get("data_type"), Arrays.copyOfRange(input, 1, input.length)));
        } catch (DataIntegrityViolationException refusedByTheTable) {
            return;
        }

        store.counts();
        store.waiting();
        store.list(new TaskQuery(null, EnumSet.allOf(TaskState.class), null, 10))
                .forEach(TaskRecord::view);
        store.find(List.of("t1")).forEach(RowFuzz::decode);
        Map<String, ClaimRequest.Claimable> wanted =
                Map.of("work", new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, false, false));
        store.claim(TaskStoreFixture.request("w.1", wanted, 1)).forEach(RowFuzz::run);
    }

    private static Object value(String type, byte[] bytes) {
        ByteBuffer number = ByteBuffer.wrap(Arrays.copyOf(bytes, Long.BYTES));
        return switch (type) {
            case "BIGINT" -> number.getLong();
            case "TIMESTAMP WITH TIME ZONE" -> Instant.ofEpochMilli(number.getLong());
            case "INTEGER" -> number.getInt();
            case "BOOLEAN" -> number.get() != 0;
            default -> new String(bytes, UTF_8);
        };
    }

    private static void run(TaskRecord running) {
        Instant now = store.now();
        transitions(running.state())
                .forEach(transition -> transition.apply(running).view());
        TestWrites.write(store, Transitions.markSucceeded(running, now, "[1]"));
    }

    private static List<UnaryOperator<TaskRecord>> transitions(TaskState state) {
        return switch (state) {
            case STAGED -> List.of();
            case PENDING, RETRY_WAIT ->
                List.of(
                        task -> task.claimedBy(LEASE, NOW, 0, NodeLoss.RERUN),
                        task -> Transitions.markExpired(task, NOW),
                        task -> Transitions.cancel(task, NOW));
            case RUNNING ->
                List.of(
                        task -> Transitions.markLost(task, NOW, "gone", 2),
                        task -> Transitions.markInterrupted(task, NOW, "stopped"),
                        task -> Transitions.release(task, NOW),
                        task -> Transitions.markFailed(task, NOW, FAILURE, Duration.ofSeconds(1)),
                        task -> Transitions.markSucceeded(task, NOW, "1"),
                        task -> Transitions.setAside(task, "i1", "unreadable"),
                        task -> Transitions.withProgress(task, "half"),
                        task -> Transitions.markCancelled(task, NOW),
                        task -> Transitions.cancel(task, NOW));
            case FAILED -> List.of(task -> Transitions.retry(task, NOW));
            case PARKED -> List.of(task -> Transitions.retry(task, NOW), task -> Transitions.cancel(task, NOW));
            case SUCCEEDED, CANCELLED -> List.of();
        };
    }

    private static void decode(TaskRecord task) {
        task.view();
        transitions(task.state()).forEach(transition -> transition.apply(task).view());
        StoredContext context = StoredContext.parse(task.context());
        context.trace().headers();
        if (CONTEXT.findUnreadable(TASK, context.values()).isEmpty()) {
            CONTEXT.restoreFromStore(TASK, context.values());
        }
        CONTEXT.clear();
        decode(task.arguments(), json -> Tasks.CODEC.readStoredArguments(TASK, new String(json, UTF_8))[0]);
        decode(task.result(), json -> Tasks.CODEC.readStoredResult(TASK, new String(json, UTF_8)));
        decode(task.result(), json -> Tasks.CODEC.readCheckpoint(TASK, json, Object.class));
        decode(
                task.failure() == null ? null : task.failure().error(),
                json -> Tasks.CODEC.readError(TASK, json, "n1").error());
    }

    private static void decode(String json, Function<byte[], Object> reader) {
        try {
            Object value = json == null ? null : reader.apply(json.getBytes(UTF_8));
            // A task may return its argument.
            if (!Tasks.CODEC.isImmutable(value)) {
                Tasks.CODEC.writeResult(TASK, value);
            }
        } catch (CodecException | TaskResultException refused) {
            // The expected answer to most inputs.
        }
    }
}

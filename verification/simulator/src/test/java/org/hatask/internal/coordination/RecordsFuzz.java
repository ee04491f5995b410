package org.hatask.internal.coordination;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.code_intelligence.jazzer.junit.DictionaryEntries;
import com.code_intelligence.jazzer.junit.FuzzTest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.TaskJson;
import org.hatask.internal.durable.Transitions;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.junit.jupiter.api.Tag;

/** Checks that any content of a record is either parsed or ignored, and that every transition works on a parsed task. */
@Tag("fuzz")
class RecordsFuzz {

    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final Lease LEASE = new Lease("w.1", "n1");
    private static final TaskFailure FAILURE = new TaskFailure(TaskFailure.Kind.THREW, "no", null);

    @DictionaryEntries({
        "{\"id\":\"n1\",\"incarnation\":\"a\",\"uri\":\"http://h:1\",\"state\":\"UP\",\"masterEligible\":true,\"acceptsTasks\":true,\"weight\":1,\"startedAt\":\"2026-01-01T12:00:00Z\",\"tasks\":{\"a\":1}}",
        "{\"nodeId\":\"n1\",\"incarnation\":\"a\",\"epoch\":7,\"since\":\"2026-01-01T12:00:00Z\",\"cause\":\"first\"}",
        "\"state\":\"HELD\"",
        "\"actions\":[{\"id\":\"1\",\"kind\":\"PROMOTE\",\"node\":\"n1\",\"result\":\"PENDING\"}]",
        "\"appointment\":{\"node\":\"n1\",\"by\":\"x\"}",
        "\"drained\":{\"n1\":{\"by\":\"x\"}}",
        "\"key\":\"AAAA\"",
        "{\"id\":\"t1\",\"task\":\"a\",\"signature\":\"()void\",\"arguments\":\"[]\",\"state\":\"RUNNING\",\"submittedAt\":\"2026-01-01T12:00:00Z\",\"submittedBy\":\"n1\",\"dueAt\":\"2026-01-01T12:00:00Z\",\"maxAttempts\":2,\"lease\":{\"worker\":\"w.1\",\"nodeId\":\"n1\"},\"attempts\":[{\"number\":1,\"nodeId\":\"n1\",\"epoch\":0,\"startedAt\":\"2026-01-01T12:00:00Z\"}]}",
        "\"failure\":{\"kind\":\"THREW\",\"message\":\"no\"},\"endedAt\":\"2026-01-01T12:00:00Z\"",
        "\"cancelRequested\":true",
        "null"
    })
    @FuzzTest(maxDuration = "20s")
    void recordsAreUnderstoodOrAsGoodAsNothing(byte[] input) {
        assertTimeoutPreemptively(Duration.ofSeconds(10), () -> process(input));
    }

    private static void process(byte[] input) {
        RecordCodec.readNode(input)
                .ifPresent(node -> RecordCodec.readNode(RecordCodec.write(node)).orElseThrow());
        RecordCodec.readMaster(input).ifPresent(master -> RecordCodec.readMaster(RecordCodec.write(master))
                .orElseThrow());
        RecordCodec.readLease(input).ifPresent(lease -> RecordCodec.readLease(RecordCodec.write(lease))
                .orElseThrow());
        RecordCodec.readCommands(input).ifPresent(orders -> RecordCodec.readCommands(RecordCodec.write(orders))
                .orElseThrow());
        RecordCodec.write(RecordCodec.readHistory(input));
        TaskJson.read(input, 1).ifPresent(RecordsFuzz::checkAllTransitions);
    }

    private static void checkAllTransitions(TaskRecord task) {
        checkRoundTrip(task);
        task.view();
        task.isDue(NOW);
        steps(task.state()).forEach(step -> checkRoundTrip(step.apply(task)));
    }

    private static void checkRoundTrip(TaskRecord task) {
        TaskRecord read = TaskJson.read(TaskJson.write(task), task.version()).orElseThrow();
        if (!read.equals(task)) {
            throw new AssertionError(task + " is read as " + read);
        }
    }

    private static List<UnaryOperator<TaskRecord>> steps(TaskState state) {
        return switch (state) {
            case PENDING, RETRY_WAIT ->
                List.of(
                        task -> task.leasedTo(LEASE),
                        task -> Transitions.markExpired(task, NOW),
                        task -> Transitions.cancel(task, NOW));
            case LEASED ->
                List.of(
                        task -> task.started(NOW, 1, NodeLoss.RERUN),
                        task -> Transitions.release(task, NOW),
                        task -> Transitions.cancel(task, NOW));
            case RUNNING ->
                List.of(
                        task -> Transitions.markLost(task, NOW, "gone", 2),
                        task -> Transitions.markInterrupted(task, NOW, "stopped"),
                        task -> Transitions.release(task, NOW),
                        task -> Transitions.markFailed(task, NOW, FAILURE, Duration.ofSeconds(1)),
                        task -> Transitions.markSucceeded(task, NOW, "1"),
                        task -> Transitions.park(task, NOW, "unreadable"),
                        task -> Transitions.withProgress(task, "half", "{}"),
                        task -> Transitions.markCancelled(task, NOW),
                        task -> Transitions.cancel(task, NOW));
            case FAILED -> List.of(task -> Transitions.retry(task, NOW));
            case PARKED -> List.of(task -> Transitions.retry(task, NOW), task -> Transitions.cancel(task, NOW));
            case SUCCEEDED, CANCELLED -> List.of();
        };
    }
}

package org.hatask.internal.dispatch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.codec.exceptions.TextOnlyExceptionShape.TEXT_ONLY;

import jakarta.validation.ConstraintViolationException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.RemoteTaskException;
import org.hatask.SchemaException;
import org.hatask.SnoozeException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.RetrySettings;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.LostChildrenException;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.health.DatabaseOutages;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class RetryPolicyTest {

    private static final RetrySettings DEFAULTS = settings(List.of(), List.of());
    private static final RetryPolicy CHOOSY = RetryPolicy.forCalls(
            settings(List.of(IOException.class), List.of(FileNotFoundException.class, IllegalArgumentException.class)));
    private static final Outcome.Failed READ_ONLY = Outcome.Failed.of(new SQLException("", "HY000", 1290));

    @Test
    void aShutdownRepeatsAnUnlistedExceptionButNoExcludedOneAndNoRejection() {
        Outcome.Failed rejection = new Outcome.Failed(
                new IllegalStateException(), List.of("jakarta.validation.ConstraintViolationException"));
        Outcome.Failed excluded = Outcome.Failed.of(new IllegalStateException(new FileNotFoundException()));

        assertThat(CHOOSY.rerunsInShutdown(Outcome.Failed.of(new IllegalStateException())))
                .isTrue();
        assertThat(CHOOSY.rerunsInShutdown(excluded)).isFalse();
        assertThat(CHOOSY.rerunsInShutdown(rejection)).isFalse();
        assertThat(CHOOSY.rerunsInShutdown(Outcome.Failed.of(new OutOfMemoryError())))
                .isFalse();
    }

    @Test
    void storedTasksPauseLongerThanCalls() {
        assertThat(RetryPolicy.forCalls(DEFAULTS).pauseAfter(1)).hasMillis(100);
        assertThat(RetryPolicy.forCalls(DEFAULTS).pauseAfter(20)).hasSeconds(5);
        assertThat(RetryPolicy.forRuns(DEFAULTS).pauseAfter(1)).hasSeconds(1);
        assertThat(RetryPolicy.forRuns(DEFAULTS).pauseAfter(20)).hasMinutes(10);
    }

    @ParameterizedTest
    @CsvSource({
        "true, 1, , 80, 120",
        "true, 20, , 4000, 5000",
        "false, 1, , 800, 1200",
        "false, 10, , 409600, 600000",
        "false, 1000, , 480000, 600000",
        "false, 20, PT1M, 48000, 60000"
    })
    void pausesVaryAlsoAtTheirLimitAndNeverExceedIt(
            boolean direct, int attempts, Duration period, long shortest, long longest) {
        RetrySettings settings =
                new RetrySettings(1, null, 2, null, 0.2, List.of(), List.of(), !direct, NodeLoss.RERUN);
        RetryPolicy policy = direct ? RetryPolicy.forCalls(settings) : RetryPolicy.forRuns(settings);
        long quarter = (longest - shortest) / 4;

        assertThat(Stream.generate(() -> policy.pauseAfter(attempts, period).toMillis())
                        .limit(500))
                .allMatch(pause -> pause >= shortest && pause <= longest)
                .anyMatch(pause -> pause < shortest + quarter)
                .anyMatch(pause -> pause > longest - quarter);
    }

    @ParameterizedTest
    @CsvSource({
        "08006, 0, 8",
        "25P03, 0, 8",
        "25P04, 0, 8",
        "57P01, 0, 8",
        "25006, 0, 8",
        "HY000, 1290, 8",
        "53300, 0, 8",
        "HY000, 1040, 8",
        "42000, 1203, 8",
        "42000, 1226, 8",
        "42000, 1064, 1",
        "HY000, 1205, 1",
        "08S01, 1153, 1",
        "57014, 0, 1",
        "23505, 0, 1",
        ", 0, 1"
    })
    void onlyAnOutageIsRepeatedByDefault(String state, int code, int attempts) {
        Outcome.Failed failed = Outcome.Failed.of(new IllegalStateException(new SQLException("", state, code)));

        assertThat(RetryPolicy.forRuns(DEFAULTS).allowedFailures(failed, 1, true))
                .isEqualTo(attempts);
    }

    @ParameterizedTest
    @CsvSource({
        "25006, 0, true", // PostgreSQL
        "HY000, 1290, true",
        "HY000, 1836, true",
        "25006, 1792, false", // MySQL and MariaDB: the application has declared its transaction read-only
        "S1009, 0, false",
        "08006, 0, false"
    })
    void aReadOnlyServerIsRecognizedByItsCodes(String state, int code, boolean readOnly) {
        Outcome.Failed failed = Outcome.Failed.of(new IllegalStateException(new SQLException("", state, code)));

        assertThat(DatabaseOutages.isReadOnly(failed)).isEqualTo(readOnly);
    }

    @ParameterizedTest
    @CsvSource({", , , 16", "PT0S, PT0S, , 3601", "PT1S, PT10S, , 364", "PT2H, PT2H, , 8", ", , PT1M, 66"})
    void thePausesForAReadOnlyDatabaseAddUpToAnHour(Duration delay, Duration maxDelay, Duration period, int attempts) {
        RetrySettings settings =
                new RetrySettings(1, delay, 2, maxDelay, 0, List.of(), List.of(), true, NodeLoss.RERUN);
        RetryPolicy policy = RetryPolicy.forRuns(settings).whileReadOnly(period);

        assertThat(policy.allowedFailures(READ_ONLY, 1, true)).isEqualTo(attempts);
        assertThat(IntStream.range(1, attempts)
                        .mapToObj(failures -> policy.pauseAfter(failures, period))
                        .reduce(Duration.ZERO, Duration::plus))
                .isGreaterThanOrEqualTo(Duration.ofHours(1));
    }

    @Test
    void aMissingTableOfTheTaskStoreIsNoOutage() {
        Outcome.Failed failed = Outcome.Failed.of(new SchemaException("", "", new SQLException("", "42P01")));

        assertThat(RetryPolicy.forRuns(DEFAULTS).allowedFailures(failed, 1, true))
                .isOne();
    }

    @Test
    void anOutageGetsTheLargerNumberOfAttemptsUnlessNoRetryForNamesIt() {
        Outcome.Failed failed = Outcome.Failed.of(new SQLTransientConnectionException());
        RetryPolicy excluding = RetryPolicy.forRuns(settings(List.of(), List.of(SQLException.class)));
        RetryPolicy unrelated = RetryPolicy.forRuns(settings(List.of(IOException.class), List.of()));

        assertThat(RetryPolicy.forRuns(DEFAULTS).allowedFailures(failed, 3, true))
                .isEqualTo(8);
        assertThat(RetryPolicy.forRuns(DEFAULTS).allowedFailures(failed, 20, true))
                .isEqualTo(20);
        assertThat(RetryPolicy.forRuns(DEFAULTS).allowedFailures(failed, 3, false))
                .isEqualTo(3);
        assertThat(excluding.allowedFailures(failed, 3, true)).isOne();
        assertThat(unrelated.allowedFailures(failed, 3, true)).isEqualTo(8);
    }

    @Test
    void aCauseInNoRetryForLeavesTheAttemptsOfAnOutage() {
        RetryPolicy policy = RetryPolicy.forRuns(settings(List.of(), List.of(IOException.class)));
        Outcome.Failed outage = Outcome.Failed.of(new SQLException("", "08006", new IOException()));

        assertThat(policy.allowedFailures(outage, 3, true)).isEqualTo(8);
        assertThat(policy.allowedFailures(outage, 3, false)).isOne();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void theOutermostMatchDecidesOnEveryNode(String description, Throwable error, boolean retried) {
        Outcome.Failed local = Outcome.Failed.of(error);

        assertThat(CHOOSY.covers(local)).as("local").isEqualTo(retried);
        assertThat(CHOOSY.covers(sent(error, UnaryOperator.identity())))
                .as("remote")
                .isEqualTo(retried);
    }

    static Stream<Arguments> theOutermostMatchDecidesOnEveryNode() {
        Throwable deep = new ConnectException();
        for (int i = 0; i < 100; i++) {
            deep = new IllegalStateException("wrapper", deep);
        }
        Throwable nested = new RemoteTaskException(
                "", "inner", "n3", List.of("com.acme.DiskException", IOException.class.getName()), null);
        return Stream.of(
                Arguments.of("a cause", new IllegalStateException(new ConnectException()), true),
                Arguments.of("no match", new IllegalStateException(new Exception()), false),
                Arguments.of("both lists", new IllegalStateException(new FileNotFoundException()), false),
                Arguments.of("retryFor outside", new IOException(new IllegalArgumentException()), true),
                Arguments.of("noRetryFor outside", new IllegalArgumentException(new IOException()), false),
                Arguments.of("futures", new CompletionException(new ExecutionException(new IOException())), true),
                Arguments.of("a deep cause", deep, true),
                Arguments.of("a cycle with a match", cycleWith(new IOException()), true),
                Arguments.of("a cycle without a match", cycleWith(new Exception()), false),
                Arguments.of("the replacement from a nested call", nested, true),
                Arguments.of("the same as a cause", new IllegalStateException(nested), true),
                Arguments.of("lost children", new IOException(new LostChildrenException("", "")), false),
                Arguments.of("a snooze", new IOException(new SnoozeException(Duration.ofSeconds(1))), false));
    }

    private static Throwable cycleWith(Throwable cause) {
        Throwable error = new IllegalStateException("wrapper", cause);
        cause.initCause(error);
        return error;
    }

    @Test
    void aCauseThatCannotBeRestoredMatchesOnlyByItsExactName() {
        String name = ConnectException.class.getName();
        Outcome.Failed failed =
                sent(new Exception(new ConnectException()), json -> json.replace(name, name + TEXT_ONLY));

        assertThat(failed.error()).hasCauseInstanceOf(RemoteTaskException.class);
        assertThat(Stream.of(ConnectException.class, IOException.class, RuntimeException.class))
                .filteredOn(type ->
                        RetryPolicy.forCalls(settings(List.of(type), List.of())).covers(failed))
                .containsExactly(ConnectException.class);
    }

    @Test
    void aRejectionIsNotRetriedForItsCause() {
        Throwable rejection = new ConstraintViolationException(Set.of()).initCause(new IOException());

        assertThat(CHOOSY.covers(Outcome.Failed.of(rejection))).isFalse();
    }

    static class Desk {
        @HaTask
        public void retried() {}
    }

    private static Outcome.Failed sent(Throwable error, UnaryOperator<String> change) {
        TaskDefinition task = Tasks.of(Desk.class, "retried");
        String json = new String(Tasks.CODEC.writeError(task, Outcome.Failed.of(error)), UTF_8);
        return Tasks.CODEC.readError(task, change.apply(json).getBytes(UTF_8), "n2");
    }

    private static RetrySettings settings(
            List<Class<? extends Throwable>> retryFor, List<Class<? extends Throwable>> noRetryFor) {
        return new RetrySettings(1, null, 2, null, 0, retryFor, noRetryFor, false, NodeLoss.RERUN);
    }
}

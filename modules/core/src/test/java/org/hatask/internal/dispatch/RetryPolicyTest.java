package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.hatask.SchemaException;
import org.hatask.internal.definition.RetrySettings;
import org.hatask.internal.execute.DatabaseOutages;
import org.hatask.internal.execute.Outcome;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryPolicyTest {

    private static final RetrySettings DEFAULTS = settings(List.of(), List.of());
    private static final Outcome.Failed READ_ONLY = Outcome.Failed.of(new SQLException("", "HY000", 1290));

    @Test
    void storedTasksPauseLongerThanCalls() {
        assertThat(RetryPolicy.forCalls(DEFAULTS).pauseAfter(1)).hasMillis(100);
        assertThat(RetryPolicy.forCalls(DEFAULTS).pauseAfter(20)).hasSeconds(5);
        assertThat(RetryPolicy.forRuns(DEFAULTS).pauseAfter(1)).hasSeconds(1);
        assertThat(RetryPolicy.forRuns(DEFAULTS).pauseAfter(20)).hasMinutes(10);
    }

    @ParameterizedTest
    @CsvSource({
        "08006, 0, 8",
        "57P01, 0, 8",
        "25006, 0, 8",
        "HY000, 1290, 8",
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
        RetrySettings settings = new RetrySettings(1, delay, 2, maxDelay, 0, List.of(), List.of(), true);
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

    private static RetrySettings settings(
            List<Class<? extends Throwable>> retryFor, List<Class<? extends Throwable>> noRetryFor) {
        return new RetrySettings(1, null, 2, null, 0, retryFor, noRetryFor, false);
    }
}

package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;
import static org.hatask.internal.health.HealthFixture.TIMED_OUT;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.CallCounts.Basis;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CallCounterTest {

    private static final long MILLI = 1_000_000;
    private static final Outcome THREW = Outcome.Failed.of(new IllegalStateException());

    @SuppressWarnings("unused")
    static class Desk {

        @HaTask
        public void any() {}

        @HaTask(role = Role.WORKER)
        public void worker() {}

        @HaTask(balance = Balance.CONSISTENT_HASH)
        public void byKey(@TaskKey String key) {}

        @HaTask(balance = Balance.LOCAL_FIRST)
        public void localFirst() {}

        @HaTask(role = Role.WORKER, offRole = OffRole.SKIP)
        public void notForwarded() {}

        @HaTask(role = Role.MASTER)
        public void master() {}

        @HaTask(role = Role.ALL)
        public void all() {}

        @HaTask(slowAfter = "1s")
        public void urgent() {}

        @HaTask(role = Role.MASTER, slowAfter = "1s")
        public void urgentOnMaster() {}

        @HaTask(timeout = "10m")
        public void patient() {}

        @HaTask(timeout = "600ms")
        public void brief() {}
    }

    private final List<OpenAttempt> open = new ArrayList<>();
    private final CallCounter counter = new CallCounter(Duration.ofMinutes(1), () -> open, 0);

    private static OpenAttempt call(String method, long waitMillis, long runMillis) {
        TaskDefinition task = Tasks.of(Desk.class, method);
        return new OpenAttempt(
                task, task.direct().timeout(), Duration.ofMillis(waitMillis + runMillis), Duration.ofMillis(runMillis));
    }

    @ParameterizedTest
    @CsvSource({
        "any, COMPARISON, 5100",
        "worker, COMPARISON, 5100",
        "byKey, COMPARISON, 100",
        "localFirst, NONE, 5100",
        "notForwarded, NONE, 5100",
        "master, NONE, 100",
        "all, NONE, 100",
        "urgent, SLOW_AFTER, 100",
        "urgentOnMaster, SLOW_AFTER, 100"
    })
    void theTaskDecidesWhetherAWaitCountsAndWhetherNodesAreCompared(String method, Basis basis, long millis) {
        counter.record(call(method, 5000, 100), SUCCEEDED, 0);

        assertThat(counter.counts(0))
                .containsExactly(new CallCounts(
                        "bean." + method, basis, 1, 1, millis > 1000 ? 1 : 0, millis * MILLI, millis * MILLI, 0));
    }

    @Test
    void anExceptionCountsOnlyIfItIsSlow() {
        counter.record(call("any", 0, 1000), THREW, 0);
        counter.record(call("any", 0, 1001), THREW, 0);

        assertThat(counter.counts(0))
                .containsExactly(new CallCounts(
                        "bean.any", Basis.COMPARISON, 1, 0, 1, 1001 * MILLI, 1001 * MILLI, 1001 * MILLI));
    }

    @ParameterizedTest
    @CsvSource({"brief, 600, true, 1", "brief, 5, true, 0", "patient, 300000, false, 0", "patient, 300001, false, 1"})
    void aCallIsSlowAfterTheThresholdOfItsTaskOrAfterATimeoutThatWasNotCutShort(
            String method, long millis, boolean timesOut, long slowCalls) {
        counter.record(call(method, 0, millis), timesOut ? TIMED_OUT : SUCCEEDED, 0);

        assertThat(counter.counts(0).get(0).slowCalls()).isEqualTo(slowCalls);
    }

    @Test
    void aRunningCallCountsForOneWindowFromTheMomentItIsSlowAndThenOnlyAsTheLongest() {
        open.addAll(List.of(call("any", 0, 1000), call("any", 0, 61_000), call("any", 0, 61_001)));

        assertThat(counter.counts(0))
                .containsExactly(new CallCounts(
                        "bean.any", Basis.COMPARISON, 1, 0, 1, 61_000 * MILLI, 61_000 * MILLI, 61_001 * MILLI));
    }

    @Test
    void theSlowestTaskComesFirstAndAllCountsAgeOut() {
        counter.record(call("worker", 0, 2000), SUCCEEDED, 0);
        counter.record(call("any", 0, 10), SUCCEEDED, 30_000 * MILLI);
        counter.record(call("any", 0, 10), SUCCEEDED, 30_000 * MILLI);

        assertThat(counter.counts(59_000 * MILLI))
                .extracting(CallCounts::task)
                .containsExactly("bean.worker", "bean.any");
        assertThat(counter.counts(60_000 * MILLI)).extracting(CallCounts::task).containsExactly("bean.any");
        assertThat(counter.counts(90_000 * MILLI)).isEmpty();
    }
}

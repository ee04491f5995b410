package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

/** Runs in simulated time. */
class MasterTaskWatchTest {

    private static final Outcome FAILED = Outcome.Failed.of(new IOException("disk full"));
    private static final Outcome SUCCEEDED = new Outcome.Succeeded(null);
    private static final Outcome TIMED_OUT = new Outcome.Unknown("timeout", true);

    static class Desk {
        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 3, noRetryFor = IllegalArgumentException.class))
        public void order() {}

        @HaTask(role = Role.MASTER)
        public void settle() {}

        @HaTask(role = Role.MASTER, timeout = "3s")
        public void quick() {}

        @HaTask(role = Role.MASTER, timeout = "2m")
        public void report() {}

        @HaTask(role = Role.MASTER, slowAfter = "2m")
        public void export() {}

        @HaTask(role = Role.MASTER, limit = @Limit(ordered = true))
        public void book(@TaskKey String account) {}

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE, timeout = "3s")
        public void stored() {}
    }

    private final TaskDefinition settle = Tasks.of(Desk.class, "settle");
    private final TaskDefinition quick = Tasks.of(Desk.class, "quick");
    private final Map<String, Duration> usual = new HashMap<>();
    private final MasterTaskWatch watch = new MasterTaskWatch(usual::get);
    private long now = -7;

    private void runEverySecond(int times, TaskDefinition task, Outcome outcome) {
        for (int i = 0; i < times; i++) {
            now += Duration.ofSeconds(1).toNanos();
            watch.recordRun(
                    Tasks.call(task, "call" + now),
                    outcome,
                    task.direct().timeout().toNanos(),
                    now);
        }
    }

    private Collection<String> blockingWith(int calls, TaskDefinition task, int seconds) {
        Duration time = Duration.ofSeconds(seconds);
        return watch.blockingTasks(
                        Collections.nCopies(
                                calls, new OpenAttempt(task, task.direct().timeout(), time, time)),
                        now)
                .values();
    }

    private Collection<String> blocking() {
        return watch.blockingTasks(List.of(), now).values();
    }

    @Test
    void exceptionsCountAgainstTheNodeButDoNotBlockIt() {
        runEverySecond(60, settle, FAILED);

        assertThat(blocking()).isEmpty();
        assertThat(watch.keepsFailing(now)).isTrue();
    }

    @Test
    void theRetriesOfACallCountAgainstTheNodeButDoNotBlockIt() {
        for (int attempt = 0; attempt < 12; attempt++) {
            watch.recordRun(Tasks.call(settle, "call" + attempt % 4), TIMED_OUT, 0, now);
            now += Duration.ofSeconds(5).toNanos();
        }

        assertThat(blocking()).isEmpty();
        assertThat(watch.keepsFailing(now)).isTrue();
    }

    @Test
    void rejectedRequestsCountAgainstTheNode() {
        TaskDefinition order = Tasks.of(Desk.class, "order");
        runEverySecond(5, order, Outcome.Failed.of(new NumberFormatException()));

        assertThat(watch.keepsFailing(now)).isTrue();
    }

    @Test
    void longCallsBlockTheMasterOnlyIfTheirTaskWasMuchFasterOrDeclaresLessTime() {
        assertThat(blockingWith(5, settle, 70)).isEmpty();

        usual.put(settle.name(), Duration.ofSeconds(20));
        assertThat(blockingWith(5, settle, 199)).isEmpty();
        assertThat(blockingWith(5, settle, 200)).hasSize(1);
        assertThat(blockingWith(5, Tasks.of(Desk.class, "export"), 120)).hasSize(1);
    }

    @Test
    void aLongCallDoesNotHideTheTimeoutsOfItsTask() {
        runEverySecond(35, settle, TIMED_OUT);

        assertThat(blockingWith(5, settle, 70)).hasSize(1);
    }

    @Test
    void manyHangingCallsBlockTheMasterUnlessAnotherAttemptSucceeds() {
        usual.put(settle.name(), Duration.ofMillis(50));
        assertThat(blockingWith(100, settle, 29)).isEmpty();
        assertThat(blockingWith(4, settle, 30)).isEmpty();
        assertThat(blockingWith(5, settle, 30)).containsExactly("has not returned for more than 30s");

        runEverySecond(1, quick, SUCCEEDED);

        assertThat(blockingWith(5, settle, 30)).isEmpty();
    }

    @Test
    void timeoutsBlockTheMasterAfterHalfAMinute() {
        runEverySecond(10, quick, TIMED_OUT);
        assertThat(blocking()).isEmpty();

        runEverySecond(25, quick, TIMED_OUT);

        assertThat(blocking()).containsExactly("keeps running into its timeout of 3s");

        now += Duration.ofMinutes(1).toNanos();
        assertThat(blocking()).isEmpty();
    }

    @Test
    void aTaskMayTakeAsLongAsItDeclaresAndAStoredTaskHasNoLimit() {
        for (String name : List.of("report", "export")) {
            assertThat(blockingWith(5, Tasks.of(Desk.class, name), 119)).isEmpty();
            assertThat(blockingWith(5, Tasks.of(Desk.class, name), 120)).hasSize(1);
        }
        assertThat(blockingWith(5, Tasks.of(Desk.class, "stored"), 3600)).isEmpty();
    }

    @Test
    void theHangingCallsOfAnOrderedTaskBlockTheMaster() {
        TaskDefinition book = Tasks.of(Desk.class, "book");
        usual.put(book.name(), Duration.ofMillis(50));

        assertThat(blockingWith(5, book, 30)).hasSize(1);
    }

    @Test
    void theFailuresOfAStoredTaskCountAgainstTheNodeButDoNotBlockIt() {
        TaskDefinition stored = Tasks.of(Desk.class, "stored");
        runEverySecond(40, stored, TIMED_OUT);
        runEverySecond(40, stored, FAILED);

        assertThat(blocking()).isEmpty();
        assertThat(watch.keepsFailing(now)).isTrue();
    }
}

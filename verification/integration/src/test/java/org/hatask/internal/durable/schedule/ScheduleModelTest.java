package org.hatask.internal.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Draws histories of one {@code RUN_ALL} schedule. Each time that the model owes must have one run, and no other time may have one. */
class ScheduleModelTest {

    static class Billing {

        @HaTask(name = "bill", delivery = Delivery.DURABLE, misfire = Misfire.RUN_ALL, retry = @Retry)
        public void bill() {}
    }

    private static final TaskDefinition TASK = Tasks.of(Billing.class, "bill");
    private static final Schedule.Identity ANNA = new Schedule.Identity("bill", "anna");
    private static final TaskFailure DECLINED = new TaskFailure(TaskFailure.Kind.THREW, "declined", null);
    private static final Instant START = Instant.parse("2026-06-01T00:00:00Z");

    @AutoClose
    private final ScheduleDatabase database = new ScheduleDatabase(START);

    /** A timing in hours since {@link #START}. */
    private record Plan(int start, int period, int end) {

        Stream<Integer> timesUntil(int hour) {
            return Stream.iterate(start, time -> time <= Math.min(end, hour), time -> time + period);
        }

        String arguments() {
            return List.of(start, period).toString();
        }

        Timing timing() {
            Timing endless = period % 24 == 0
                    ? Timing.every(Period.ofDays(period / 24), at(start).atZone(ZoneOffset.UTC))
                    : Timing.fixedRate(Duration.ofHours(period)).startingAt(at(start));
            return endless.until(at(end));
        }
    }

    /** States the rules of {@code docs/schedules.md} as a set of times. */
    private static final class Model {

        /** The times that have passed, and whose run has not finished. */
        final NavigableSet<Integer> owed = new TreeSet<>();

        /** The plan whose arguments apply from each hour on. */
        final NavigableMap<Integer, Plan> argumentsFrom = new TreeMap<>();

        int now;
        int lastStarted = Integer.MIN_VALUE;
        Plan plan;
        boolean paused;

        void moveClock(int hours) {
            if (plan != null) {
                plan.timesUntil(now + hours).filter(time -> time > now).forEach(owed::add);
            }
            now += hours;
        }

        void put(Plan wanted, boolean hasStoredRun) {
            if (wanted.equals(plan)) {
                return;
            }
            NavigableSet<Integer> missed = hasStoredRun ? owed.tailSet(owed.first(), false) : owed;
            if (!missed.isEmpty() && wanted.start != plan.start && missed.first() < wanted.start) {
                missed.clear();
            }
            missed.removeIf(time -> time > wanted.end);
            boolean isInOrder = wanted.start > lastStarted && (owed.isEmpty() || wanted.start > owed.first());
            if (wanted.timesUntil(now).count() == 1 && wanted.start >= now - 24 && isInOrder) {
                owed.add(wanted.start);
            }
            argumentsFrom.tailMap(wanted.start).clear();
            argumentsFrom.put(wanted.start, wanted);
            plan = wanted;
        }

        void remove() {
            plan = null;
            paused = false;
            owed.clear();
        }
    }

    private static Instant at(int hour) {
        return START.plus(Duration.ofHours(hour));
    }

    @Test
    @Extended
    void eachOwedTimeHasOneRunInSomeHistories() {
        checkHistories(30);
    }

    @Test
    @Proof
    void eachOwedTimeHasOneRunInManyHistories() {
        checkHistories(300);
    }

    private void checkHistories(int seeds) {
        Logger log = (Logger) LoggerFactory.getLogger(Schedule.class.getPackageName());
        log.setLevel(Level.ERROR); // Most of these runs are late.
        try {
            for (int seed = 0; seed < seeds; seed++) {
                History history = new History(seed);
                try {
                    history.run();
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("Seed " + seed + ": " + history.steps + ": " + e.getMessage(), e);
                }
            }
        } finally {
            log.setLevel(null);
        }
    }

    private final class History {

        private final Model model = new Model();
        private final List<String> steps = new ArrayList<>();
        private final Random random;
        private TestScheduler node;
        private Plan lastPlan = new Plan(0, 48, 100);

        /** The run after its latest attempt has started or ended. */
        private TaskRecord run;

        History(int seed) {
            random = new Random(seed);
        }

        void run() {
            database.clear();
            database.now = START;
            restart();
            for (int i = 0; i < 60; i++) {
                step();
            }
            pause(false);
            for (int i = model.owed.size() + 2; i > 0; i--) {
                poll();
                startAttempt();
                endAttempt("success");
            }
            assertThat(model.owed).as("times without a run").isEmpty();

            remove();
            moveClock(25);
            poll();
            assertThat(database.store.schedules().find(ANNA)).isEmpty();
        }

        private void step() {
            switch (random.nextInt(18)) {
                case 0, 1, 2, 3 -> put(drawPlan());
                case 4 -> remove();
                case 5 -> pause(!model.paused);
                case 6 -> rollBack();
                case 7 -> restart();
                case 8, 9, 10 -> moveClock(oneOf(1, 1, 5, 24, 50));
                case 11, 12, 13 -> poll();
                case 14, 15 -> startAttempt();
                default -> endAttempt(oneOf("success", "success", "failure", "retry"));
            }
        }

        @SafeVarargs
        private <T> T oneOf(T... values) {
            return values[random.nextInt(values.length)];
        }

        private Plan drawPlan() {
            int end = model.now + oneOf(-10, 0, 20, 60, 1000, 1000);
            return oneOf(
                    lastPlan,
                    new Plan(lastPlan.start, lastPlan.period, end),
                    new Plan(model.now + oneOf(-25, -24, -8, -1, 0, 0, 3), oneOf(7, 24, 48), end));
        }

        private void put(Plan plan) {
            steps.add(plan.toString());
            Schedule stored = node.scheduler.settle(ANNA).orElse(null);
            model.put(plan, stored != null && stored.hasRun(Schedule.RunKind.PLANNED));
            store(plan);
            lastPlan = plan;
        }

        private void store(Plan plan) {
            node.schedules.put(new CheckedCall(TASK, plan.arguments(), null), "", "anna", plan.timing());
        }

        private void remove() {
            steps.add("remove");
            assertThat(node.schedules.remove("bill", "anna")).isEqualTo(model.plan != null);
            model.remove();
        }

        private void pause(boolean paused) {
            steps.add(paused ? "pause" : "resume");
            node.schedules.pause("bill", "anna", paused);
            model.paused = paused && model.plan != null;
        }

        private void rollBack() {
            steps.add("rollback");
            new TransactionTemplate(new DataSourceTransactionManager(database.jdbc.getDataSource()))
                    .executeWithoutResult(transaction -> {
                        switch (random.nextInt(3)) {
                            case 0 -> store(drawPlan());
                            case 1 -> node.schedules.remove("bill", "anna");
                            default -> node.schedules.pause("bill", "anna", !model.paused);
                        }
                        transaction.setRollbackOnly();
                    });
        }

        private void restart() {
            steps.add("restart");
            endAttempt(oneOf("shutdown", "crash"));
            ClusterState cluster = new ClusterState(
                    aNode("n1", "i" + steps.size()).at("http://h:1").build(), Runnable::run);
            node = new TestScheduler(database.store, cluster, event -> {});
        }

        private void moveClock(int hours) {
            model.moveClock(hours);
            database.now = at(model.now);
            steps.add("hour " + model.now);
        }

        private void poll() {
            steps.add("poll");
            node.scheduler.poll(List.of());
            if (run != null && run.lastAttempt() != null && run.lastAttempt().wasInterruptedOrLost()) {
                assertThat(database.task(run.id()).state())
                        .as("an interrupted run")
                        .isEqualTo(TaskState.PENDING);
            }
        }

        private void startAttempt() {
            String waiting = "SELECT id FROM ha_task WHERE state IN ('PENDING', 'RETRY_WAIT')";
            for (String id : database.jdbc.queryForList(waiting, String.class)) {
                run = database.start(database.task(id), NodeLoss.RERUN);
                steps.add("attempt " + run.attempt() + " for " + hourOfRun());
                Schedule schedule = database.store.schedules().find(ANNA).orElse(null);
                var replacement = node.scheduler.checkStart(schedule, run).replacementTransition();
                if (replacement != null) {
                    run = database.write(replacement.apply(run));
                } else if (run.attempt() == 1) {
                    assertThat(model.paused).isFalse();
                    assertThat(model.owed).startsWith(hourOfRun());
                    assertThat(hourOfRun()).isGreaterThan(model.lastStarted);
                    assertThat(run.arguments())
                            .isEqualTo(model.argumentsFrom
                                    .floorEntry(hourOfRun())
                                    .getValue()
                                    .arguments());
                    model.lastStarted = hourOfRun();
                }
            }
        }

        private void endAttempt(String outcome) {
            if (run == null || run.state() != TaskState.RUNNING) {
                return;
            }
            steps.add(outcome);
            run = database.write(
                    switch (outcome) {
                        case "success" -> Transitions.markSucceeded(run, database.now, "null");
                        case "failure" -> Transitions.markFailed(run, database.now, DECLINED, null);
                        case "retry" -> Transitions.markFailed(run, database.now, DECLINED, Duration.ZERO);
                        case "shutdown" -> Transitions.markInterrupted(run, database.now, outcome);
                        default ->
                            run.attempt() % 2 == 0
                                    ? Transitions.markLostAdvancing(run, database.now, outcome, Integer.MAX_VALUE)
                                    : Transitions.markLost(run, database.now, outcome, Integer.MAX_VALUE);
                    });
            if (run.state().isFinished()) {
                model.owed.remove(hourOfRun());
            }
        }

        private int hourOfRun() {
            return (int)
                    Duration.between(START, run.scheduledTime().orElseThrow()).toHours();
        }
    }
}

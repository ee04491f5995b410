package org.hatask.campaign.programs.app;

import static org.hatask.campaign.programs.scenario.Declaration.SCHEDULED;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.hatask.HaSchedules;
import org.hatask.Timing;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.scenario.Operation.ChangeSchedule;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.jdbc.core.JdbcTemplate;

/** Keeps a row of the application for each schedule, and changes both in the transaction of the caller. */
record Subscriptions(HaSchedules schedules, JdbcTemplate jdbc) {

    /** @param timing empty if there is no schedule */
    record State(String timing, boolean paused) {

        static final State NONE = new State("", false);
    }

    /** Returns false if another client has locked the row. Clients that wait for a frozen node would take all connections. */
    boolean apply(ChangeSchedule change) {
        List<State> rows = jdbc.query(
                "SELECT timing, paused FROM subscription WHERE id = ? FOR UPDATE SKIP LOCKED",
                new DataClassRowMapper<>(State.class),
                change.schedule());
        if (rows.isEmpty()) {
            return false;
        }
        String id = "s" + change.schedule();
        State found = schedules
                .find(SCHEDULED, id)
                .map(schedule -> new State(schedule.timings().get(0).toString(), schedule.paused()))
                .orElse(State.NONE);
        State next = changeSchedule(id, change, found);
        boolean storedRun = change.action() == ChangeSchedule.Action.PUT_AND_RUN && tryRunNow(id);
        jdbc.update(
                "UPDATE subscription SET timing = ?, paused = ? WHERE id = ?",
                next.timing(),
                next.paused(),
                change.schedule());
        new Rows.ScheduleChange(id, rows.get(0).toString(), found.toString(), storedRun, System.nanoTime())
                .insert(jdbc);
        return true;
    }

    /** Returns the state that the schedule must have after the commit. */
    private State changeSchedule(String id, ChangeSchedule change, State before) {
        return switch (change.action()) {
            case PUT, PUT_AND_RUN -> {
                Timing timing = Timing.fixedRate(Duration.ofDays(change.days()));
                schedules.put(SCHEDULED, id, timing);
                yield new State(timing.toString(), before.paused());
            }
            case PAUSE -> schedules.pause(SCHEDULED, id) ? new State(before.timing(), true) : State.NONE;
            case RESUME -> schedules.resume(SCHEDULED, id) ? new State(before.timing(), false) : State.NONE;
            case REMOVE -> {
                schedules.remove(SCHEDULED, id);
                yield State.NONE;
            }
        };
    }

    private boolean tryRunNow(String id) {
        try {
            schedules.runNow(SCHEDULED, id, Instant.now().minusSeconds(3600));
            return true;
        } catch (IllegalStateException e) {
            return false; // The previous run has not finished.
        }
    }
}

package org.hatask.internal.actuator.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.actuator.alert.SimulatedCluster.MINUTE;
import static org.hatask.internal.dispatch.SimulatedClock.MILLI;
import static org.hatask.internal.dispatch.SimulatedClock.SECOND;

import java.time.Duration;
import java.util.List;
import org.hatask.HaTask;
import org.hatask.internal.actuator.alert.SimulatedCluster.Run;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the chat gets when two nodes, which can each finish two calls a second, get more calls than that. */
class OverloadAlertsTest {

    @SuppressWarnings("unused")
    static class Shop {
        @HaTask(slots = 1, timeout = "3s")
        public void render() {}
    }

    private final TaskDefinition task = Tasks.of(Shop.class, "render");
    private final SimulatedCluster cluster = new SimulatedCluster(List.of(task), false, 1);

    @BeforeEach
    void startNodes() {
        cluster.start(Duration.ZERO);
        cluster.start(Duration.ZERO);
        cluster.runFor(2 * MINUTE);
    }

    private void load(double perSecond, long duration) {
        for (long end = cluster.now() + duration; cluster.now() < end; ) {
            cluster.call(task, Run.taking(500 * MILLI));
            cluster.runFor((long) (cluster.random.nextExponential() * SECOND / perSecond));
        }
    }

    private List<Runbook> posted() {
        return cluster.operator.messages.stream()
                .flatMap(message -> message.alerts().stream())
                .map(alert -> alert.finding().runbook())
                .distinct()
                .toList();
    }

    @Test
    void theSurvivorIsReportedAsOverloadedAndAsNothingElse() {
        load(2.6, MINUTE);
        cluster.crash(cluster.members.getLast());

        load(2.6, 10 * MINUTE);

        assertThat(posted()).containsExactlyInAnyOrder(Runbook.NODE_GONE, Runbook.NODE_OVERLOADED);
        assertThat(cluster.operator.alarms).isEmpty();
        assertThat(cluster.operator.marked).doesNotContainKey("n1");
    }

    @Test
    void aBurstRaisesNoAlert() {
        load(20, 6 * SECOND);
        load(1, 5 * MINUTE);

        assertThat(cluster.operator.failedCalls).containsKey(task.name());
        assertThat(posted()).isEmpty();
    }

    @Test
    void aHangingNodeIsStillFound() {
        load(2.6, MINUTE);
        cluster.fault = (member, _, usual) -> member.id.equals("n2") ? Run.taking(MINUTE) : usual;

        load(2.6, 10 * MINUTE);

        assertThat(cluster.operator.namedAnywhere).containsOnlyKeys("n2");
    }
}

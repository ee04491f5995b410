package org.hatask.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.NodeHealthChangedEvent.Status.SICK;
import static org.hatask.internal.failure.HealthFixture.QUOTE;
import static org.hatask.internal.failure.HealthFixture.SUCCEEDED;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.failure.EjectionGuard.EjectionCandidate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EjectionGuardTest {

    @ParameterizedTest
    @CsvSource({
        // nodes, sick, max ejected %, ejected, panic
        "1, 1,  50, 0, true",
        "2, 1,  50, 1, false",
        "2, 1,  49, 0, false",
        "2, 2,  50, 0, true",
        "2, 2, 100, 0, true",
        "3, 1,  50, 1, false",
        "3, 1,  33, 0, false",
        "3, 2,  50, 0, true",
        "3, 3, 100, 0, true",
        "4, 2,  50, 2, false",
        "4, 2,  49, 1, false",
        "5, 1,  50, 1, false",
        "5, 2,  50, 2, false",
        "5, 2,  20, 1, false",
        "5, 2,   0, 0, false",
        "5, 3,  50, 0, true"
    })
    void asManyAreLeftOutAsTheGuardAllows(int nodes, int sick, int maxEjected, int ejected, boolean panic) {
        List<EjectionCandidate> living = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            living.add(new EjectionCandidate("n" + i, i < sick, 100 - i));
        }

        EjectionGuard.EjectionDecision verdict = EjectionGuard.decide(living, maxEjected);

        assertThat(verdict.ejected()).hasSize(ejected);
        assertThat(verdict.panic()).isEqualTo(panic);
    }

    @Test
    void whoFellIllFirstIsLeftOutFirst() {
        List<EjectionCandidate> living = List.of(
                new EjectionCandidate("late", true, 9),
                new EjectionCandidate("early", true, 5),
                new EjectionCandidate("a", false, 0),
                new EjectionCandidate("b", false, 0),
                new EjectionCandidate("c", false, 0));

        assertThat(EjectionGuard.decide(living, 20).ejected()).containsExactly("early");
    }

    @Test
    void ofTwoNodesOneIsLeftOutAndNeverBoth() {
        HealthFixture judge = new HealthFixture(2);
        judge.makeSick("n2");
        assertThat(judge.admittedIds()).containsExactly("n1");

        judge.makeSick("n1");

        assertThat(judge.panic).isTrue();
        assertThat(judge.health.isPanic()).isTrue();
        assertThat(judge.admittedIds()).containsExactly("n1", "n2");
        assertThat(judge.status("n1")).isEqualTo(SICK);
        assertThat(judge.reason("n1")).endsWith("it gets work all the same, as too many would be left out");
    }

    @Test
    void ofThreeNodesASecondSickOneBringsTheFirstBack() {
        HealthFixture judge = new HealthFixture(3);
        judge.makeSick("n2");
        assertThat(judge.admittedIds()).containsExactly("n1", "n3");

        judge.makeSick("n3");

        assertThat(judge.panic).isTrue();
        assertThat(judge.admittedIds()).containsExactly("n1", "n2", "n3");
    }

    @Test
    void panicEndsWhenFewerLookSick() {
        HealthFixture judge = new HealthFixture(3).makeSick("n2").makeSick("n3");
        assertThat(judge.panic).isTrue();
        judge.advanceSeconds(31);

        judge.calls(5, "n2", Duration.ZERO, SUCCEEDED);

        assertThat(judge.panic).isFalse();
        assertThat(judge.admittedIds())
                .as("n3 is left out again, but for probes")
                .contains("n1", "n3");
        for (int i = 0; i < 5; i++) {
            judge.startAttempt("n3", QUOTE);
        }
        assertThat(judge.startAttempt("n3", QUOTE)).isNull();
    }

    @Test
    void ofFiveNodesTwoAreLeftOutAndAThirdMeansPanic() {
        HealthFixture judge = new HealthFixture(5).makeSick("n2").makeSick("n3");
        assertThat(judge.admittedIds()).containsExactly("n1", "n4", "n5");

        judge.makeSick("n4");

        assertThat(judge.panic).isTrue();
        assertThat(judge.admittedIds()).hasSize(5);
    }

    @Test
    void onlyTheLivingAreCounted() {
        HealthFixture judge = new HealthFixture(5);
        judge.unreachable.add("n4");
        judge.unreachable.add("n5");
        judge.advanceSeconds(1);
        judge.makeSick("n2");
        assertThat(judge.admittedIds()).containsExactly("n1", "n3");

        judge.makeSick("n3");

        assertThat(judge.panic).as("two of three").isTrue();
        assertThat(judge.admittedIds()).as("all that are alive").containsExactly("n1", "n2", "n3");
    }

    @Test
    void aTaskWhoseOnlyNodesAreLeftOutGoesThereAllTheSame() {
        HealthFixture judge = new HealthFixture(3).makeSick("n2");
        List<Node> only = List.of(judge.node("n2"));

        assertThat(judge.health.admitNodes(only)).isEmpty();
        assertThat(judge.health.fallbackNodes(only)).isEqualTo(only);
        assertThat(judge.health.startAttempt(only.get(0), judge.attempt(QUOTE), true, judge.nanos))
                .isNotNull();
    }
}

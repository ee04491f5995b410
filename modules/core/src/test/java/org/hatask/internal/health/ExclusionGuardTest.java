package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.BreakerStatus.SICK;
import static org.hatask.internal.health.HealthFixture.QUOTE;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.ExclusionGuard.ExclusionCandidate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExclusionGuardTest {

    @ParameterizedTest
    @CsvSource({
        // nodes, sick, max excluded %, excluded, panic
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
    void sickNodesAreExcludedUpToTheMaximumShareUnlessMostNodesAreSick(
            int nodes, int sick, int maxExcluded, int excluded, boolean panic) {
        List<ExclusionCandidate> living = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            living.add(new ExclusionCandidate("n" + i, i < sick ? Long.valueOf(100 - i) : null, null, null));
        }

        ExclusionGuard.ExclusionDecision verdict = ExclusionGuard.decide(living, maxExcluded);

        assertThat(verdict.excluded()).hasSize(excluded);
        assertThat(verdict.panic()).isEqualTo(panic);
    }

    @Test
    void theNodeThatBecameSickFirstIsExcludedFirst() {
        List<ExclusionCandidate> living = List.of(
                new ExclusionCandidate("late", 9L, null, null),
                new ExclusionCandidate("early", 5L, null, null),
                new ExclusionCandidate("a", null, null, null),
                new ExclusionCandidate("b", null, null, null),
                new ExclusionCandidate("c", null, null, null));

        assertThat(ExclusionGuard.decide(living, 20).excluded()).containsExactly("early");
    }

    @Test
    void oneSickNodeOfTwoIsExcludedButNeverBothNodes() {
        HealthFixture fixture = new HealthFixture(2);
        fixture.makeSick("n2");
        assertThat(fixture.admittedIds()).containsExactly("n1");

        fixture.makeSick("n1");

        assertThat(fixture.panic).isTrue();
        assertThat(fixture.health.isPanic()).isTrue();
        assertThat(fixture.admittedIds()).containsExactly("n1", "n2");
        assertThat(fixture.status("n1")).isEqualTo(SICK);
        assertThat(fixture.reason("n1"))
                .endsWith("the node still gets calls, because too many nodes would be excluded");
    }

    @Test
    void twoSickNodesOfThreeStartThePanicModeAndNoNodeIsExcluded() {
        HealthFixture fixture = new HealthFixture(3);
        fixture.makeSick("n2");
        assertThat(fixture.admittedIds()).containsExactly("n1", "n3");

        fixture.makeSick("n3");

        assertThat(fixture.panic).isTrue();
        assertThat(fixture.admittedIds()).containsExactly("n1", "n2", "n3");
    }

    @Test
    void panicEndsWhenFewerNodesAreSick() {
        HealthFixture fixture = new HealthFixture(3).makeSick("n2").makeSick("n3");
        assertThat(fixture.panic).isTrue();
        fixture.advanceSeconds(31);

        fixture.calls(5, "n2", Duration.ZERO, SUCCEEDED);

        assertThat(fixture.panic).isFalse();
        assertThat(fixture.admittedIds())
                .as("n3 is left out again, but for probes")
                .contains("n1", "n3");
        for (int i = 0; i < 5; i++) {
            fixture.startAttempt("n3", QUOTE);
        }
        assertThat(fixture.startAttempt("n3", QUOTE)).isNull();
    }

    @Test
    void twoSickNodesOfFiveAreExcludedAndAThirdStartsThePanicMode() {
        HealthFixture fixture = new HealthFixture(5).makeSick("n2").makeSick("n3");
        assertThat(fixture.admittedIds()).containsExactly("n1", "n4", "n5");

        fixture.makeSick("n4");

        assertThat(fixture.panic).isTrue();
        assertThat(fixture.admittedIds()).hasSize(5);
    }

    @Test
    void unreachableNodesDoNotCountInTheShareOfSickNodes() {
        HealthFixture fixture = new HealthFixture(5);
        fixture.unreachable.add("n4");
        fixture.unreachable.add("n5");
        fixture.advanceSeconds(1);
        fixture.makeSick("n2");
        assertThat(fixture.admittedIds()).containsExactly("n1", "n3");

        fixture.makeSick("n3");

        assertThat(fixture.panic).as("two of three").isTrue();
        assertThat(fixture.admittedIds()).as("all that are alive").containsExactly("n1", "n2", "n3");
    }

    @Test
    void anExcludedNodeIsTheFallbackIfATaskHasNoOtherNode() {
        HealthFixture fixture = new HealthFixture(3).makeSick("n2");
        List<Node> only = List.of(fixture.node("n2"));

        assertThat(fixture.health.admitNodes(only)).isEmpty();
        assertThat(fixture.health.preferReachable(only)).isEqualTo(only);
        assertThat(fixture.health.startAttempt(only.get(0), fixture.attempt(QUOTE), null, true, fixture.nanos))
                .isNotNull();
    }
}

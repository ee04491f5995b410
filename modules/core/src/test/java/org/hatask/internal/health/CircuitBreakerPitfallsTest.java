package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.BreakerStatus.PROBING;
import static org.hatask.internal.health.BreakerStatus.SICK;
import static org.hatask.internal.health.BreakerStatus.UP;
import static org.hatask.internal.health.HealthFixture.BATCH;
import static org.hatask.internal.health.HealthFixture.BROKE;
import static org.hatask.internal.health.HealthFixture.QUOTE;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;
import static org.hatask.internal.health.HealthFixture.TIMED_OUT;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests cases in which a plain Resilience4j circuit breaker was seen to give the wrong result. */
class CircuitBreakerPitfallsTest {

    private static final Duration SLOW = Duration.ofMillis(1500);
    private static final Outcome BUSINESS_ERROR = Outcome.Failed.of(new IllegalStateException("no such account"));

    private final HealthFixture fixture = new HealthFixture(3);

    @Test
    void tenCallsWithoutAResponseMakeANodeSick() {
        fixture.calls(10, "n2", Duration.ofMillis(10), BROKE);

        assertThat(fixture.status("n2")).isEqualTo(SICK);
    }

    @Test
    void aResponseIsGoodHoweverLongItTakesAndWhateverItIs() {
        fixture.calls(50, "n2", SLOW, SUCCEEDED);
        fixture.calls(50, "n3", SLOW, BUSINESS_ERROR);

        assertThat(fixture.advance(Duration.ZERO).changes).isEmpty();
    }

    @Test
    void callsThatStartedBeforeTheBreakerOpenedDoNotCountAsProbes() {
        List<AttemptPermit> before = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            before.add(fixture.startAttempt("n2", BATCH));
        }
        fixture.makeSick("n2");
        fixture.advanceSeconds(31);
        assertThat(fixture.status("n2")).isEqualTo(PROBING);

        before.subList(0, 10).forEach(trial -> trial.complete(BROKE, fixture.nanos));
        assertThat(fixture.advance(Duration.ZERO).status("n2")).isEqualTo(PROBING);
        before.subList(10, 20).forEach(trial -> trial.complete(SUCCEEDED, fixture.nanos));
        assertThat(fixture.advance(Duration.ZERO).status("n2")).isEqualTo(PROBING);

        fixture.calls(5, "n2", Duration.ZERO, SUCCEEDED);
        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @Test
    void probesThatTimeOutEndTheProbing() {
        fixture.makeSick("n2");
        fixture.advanceSeconds(31);
        List<AttemptPermit> probes = Stream.generate(() -> fixture.startAttempt("n2", HealthFixture.BRIEF))
                .limit(5)
                .toList();
        assertThat(fixture.startAttempt("n2", QUOTE)).as("a sixth probe").isNull();
        assertThat(fixture.admittedIds()).as("while all probes are under way").doesNotContain("n2");

        fixture.advance(SLOW);
        probes.forEach(probe -> probe.complete(TIMED_OUT, fixture.nanos));

        assertThat(fixture.status("n2")).isEqualTo(SICK);
        assertThat(fixture.reason("n2")).isEqualTo("5 of 5 probes were lost or have timed out");
    }

    @Test
    void listingANodeAsACandidateUsesNoProbePermit() {
        fixture.makeSick("n2");
        fixture.advanceSeconds(31);
        for (int i = 0; i < 1000; i++) {
            assertThat(fixture.admittedIds()).contains("n2");
        }

        for (int i = 0; i < 5; i++) {
            assertThat(fixture.startAttempt("n2", QUOTE)).isNotNull();
        }
    }

    static Stream<Outcome> noEvidence() {
        return Stream.of(
                new Outcome.NotSent("no connection"),
                new Outcome.Refused(Refusal.BUSY, "busy"),
                new Outcome.Refused(Refusal.DRAINING, "draining"),
                new Outcome.Refused(Refusal.TOO_LATE, "too late"),
                new Outcome.Cancelled());
    }

    @ParameterizedTest
    @MethodSource("noEvidence")
    void anInconclusiveCallReleasesThePermit(Outcome outcome) {
        fixture.makeSick("n2");
        fixture.advanceSeconds(31);

        fixture.calls(50, "n2", Duration.ZERO, outcome);

        assertThat(fixture.status("n2")).isEqualTo(PROBING);
        fixture.calls(5, "n2", Duration.ZERO, SUCCEEDED);
        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @ParameterizedTest
    @MethodSource("noEvidence")
    void anInconclusiveCallIsNoEvidenceAgainstANode(Outcome outcome) {
        fixture.calls(50, "n2", Duration.ZERO, outcome);
        assertThat(fixture.advance(Duration.ZERO).status("n2")).isEqualTo(UP);

        // These calls do not count in favour of the node either.
        fixture.calls(10, "n2", Duration.ZERO, BROKE);
        assertThat(fixture.status("n2")).isEqualTo(SICK);
    }

    @Test
    void anAttemptThatWasGivenUpBeforeItWasSentGivesThePermitBack() {
        fixture.makeSick("n2");
        fixture.advanceSeconds(31);
        for (int i = 0; i < 20; i++) {
            AttemptPermit trial = fixture.startAttempt("n2", QUOTE);
            assertThat(trial).isNotNull();
            trial.abandon();
        }
    }

    @Test
    void timeoutsOfCallsWithAlmostNoTimeLeftDoNotMakeANodeSick() {
        for (int i = 0; i < 20; i++) {
            Attempt hurried = new Attempt(QUOTE, "h" + i, 1, 0, fixture.nanos + 5_000_000, "n1");
            AttemptPermit trial = fixture.health.startAttempt(fixture.node("n2"), hurried, null, false, fixture.nanos);
            fixture.nanos += 5_000_000;
            trial.complete(TIMED_OUT, fixture.nanos);
        }

        assertThat(fixture.advance(Duration.ZERO).status("n2")).isEqualTo(UP);
    }

    @Test
    void failuresBeforeARestartDoNotCountAgainstTheNewProcess() {
        fixture.calls(9, "n2", Duration.ZERO, BROKE);
        fixture.restart("n2");

        fixture.calls(9, "n2", Duration.ZERO, BROKE);

        assertThat(fixture.advance(Duration.ZERO).status("n2")).isEqualTo(UP);
    }

    @Test
    void aNodeThatWasStartedAgainWhileItWasSickIsUp() {
        fixture.makeSick("n2");

        fixture.restart("n2");

        assertThat(fixture.status("n2")).isEqualTo(UP);
        assertThat(fixture.admittedIds()).contains("n2");
    }

    @Test
    void theLocalNodeIsExcludedWhenItIsSick() {
        fixture.makeSick("n1");

        assertThat(fixture.status("n1")).isEqualTo(SICK);
        assertThat(fixture.admittedIds()).containsExactly("n2", "n3");
    }
}

package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.hatask.internal.link.PeerLinks.DialFailure;
import org.junit.jupiter.api.Test;

/** Tests the dial backoff on a manual clock. */
class PeerLinksTest {

    private final PeerLinks peer = new PeerLinks();
    private long now = 1_000_000;

    private Duration pauseAfter(DialFailure failure) {
        assertThat(peer.tryStartDial(false, now)).as("a dial is worth making").isTrue();
        peer.dialFailed(new DialError("of the test", DialCause.OTHER, failure, true), now);
        Duration pause = peer.remainingBackoff(now);
        assertThat(peer.tryStartDial(false, now + pause.toNanos() - 1))
                .as("before")
                .isFalse();
        now += pause.toNanos();
        return pause;
    }

    @Test
    void aConnectionThatWasAcceptedAndBrokenOffIsTriedAgainAtOnceButNotForEver() {
        assertThat(pauseAfter(DialFailure.BROKEN)).isEqualTo(Duration.ofMillis(20));
        assertThat(pauseAfter(DialFailure.BROKEN)).isEqualTo(Duration.ofMillis(40));
        for (int i = 0; i < 10; i++) {
            pauseAfter(DialFailure.BROKEN);
        }
        assertThat(pauseAfter(DialFailure.BROKEN)).isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void aRefusingPeerIsRetriedSoonerThanAnUnresponsivePeer() {
        assertThat(pauseAfter(DialFailure.REFUSED)).isEqualTo(Duration.ofMillis(250));
        assertThat(pauseAfter(DialFailure.REFUSED)).isEqualTo(Duration.ofMillis(500));
        assertThat(pauseAfter(DialFailure.OTHER)).isEqualTo(Duration.ofSeconds(4));
        assertThat(pauseAfter(DialFailure.REFUSED)).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void aBrokenLinkIsDialledAnewDuringAPause() {
        pauseAfter(DialFailure.OTHER);
        peer.onHeartbeatTimeout(now);

        assertThat(peer.tryStartDial(false, now)).isFalse();
        assertThat(peer.tryStartDial(true, now)).isTrue();
    }
}

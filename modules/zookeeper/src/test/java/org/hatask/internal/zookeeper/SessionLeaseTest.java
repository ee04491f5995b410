package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SessionLeaseTest {

    private static final Duration TICK = Duration.ofMillis(100);

    private long nowNanos = Long.MAX_VALUE - 5_000_000; // The clock may overflow at any time.
    private final long zero = nowNanos;
    private final SessionLease lease = new SessionLease(() -> nowNanos, TICK, Duration.ofMillis(1000));

    @Test
    void aNewLeaseIsNotValid() {
        assertThat(holds()).isFalse();
    }

    @Test
    void oneAcknowledgedWriteDoesNotMakeTheLeaseValid() {
        assertThat(acked(0, 5)).isFalse();
        at(10);
        assertThat(holds()).isFalse();
    }

    @Test
    void twoWritesProveNothingWhenTheSecondWasSentLessThanATickAfterTheFirstAcknowledgement() {
        acked(0, 5);
        assertThat(acked(104, 106)).isFalse();
        at(107);
        assertThat(holds()).isFalse();
    }

    @Test
    void aSecondWriteSentATickAfterTheFirstAcknowledgementProvesTheSendOfTheFirst() {
        acked(0, 5);
        assertThat(acked(105, 107)).isTrue();
        at(107);
        assertThat(lease.remaining()).isEqualTo(Duration.ofMillis(900 - 107));
    }

    @Test
    void theLeaseEndsAfterNineTenthsOfTheSessionTimeout() {
        acked(10, 15);
        acked(200, 210);
        at(909);
        assertThat(holds()).isTrue();
        at(910);
        assertThat(holds()).isFalse();
    }

    @Test
    void theNewestOfSeveralProvedWritesCounts() {
        acked(0, 5);
        acked(50, 55);
        acked(90, 160);
        acked(155, 158);
        at(160);
        assertThat(lease.remaining()).isEqualTo(Duration.ofMillis(50 + 900 - 160));
    }

    @Test
    void acknowledgementsMayArriveInAnyOrder() {
        acked(200, 210);
        assertThat(acked(0, 5)).isTrue();
        at(210);
        assertThat(lease.remaining()).isEqualTo(Duration.ofMillis(900 - 210));
    }

    @Test
    void onlyAWriteSentATickAfterALateAcknowledgementExtendsTheLease() {
        acked(0, 300);
        assertThat(acked(390, 395)).isFalse();
        assertThat(acked(400, 405)).isTrue();
    }

    @Test
    void anOlderProofDoesNotShortenTheLease() {
        acked(0, 5);
        acked(100, 105);
        acked(205, 210);
        at(210);
        Duration before = lease.remaining();
        assertThat(acked(50, 55)).isFalse();
        assertThat(lease.remaining()).isEqualTo(before);
    }

    @Test
    void theLeaseIsInvalidAfterALongPauseEvenIfAcknowledgementsAreWaiting() {
        acked(0, 5);
        acked(105, 110);
        at(5_000);
        assertThat(holds()).isFalse();
        // A write that was sent before the pause
        // and acknowledged only now extends the lease, but not beyond the session.
        acked(220, 5_000);
        assertThat(holds()).isFalse();
        // A new write confirms nothing yet, because the previous write is too old to extend the lease.
        acked(5_001, 5_002);
        assertThat(holds()).isFalse();
        acked(5_102, 5_103);
        at(5_103);
        assertThat(holds()).isTrue();
    }

    @Test
    void manyUnprovedWritesDoNotStarveTheProof() {
        for (int i = 0; i < 1000; i++) {
            long sent = i / 10;
            acked(sent, sent + 1);
        }
        assertThat(acked(300, 301)).isTrue();
        at(301);
        assertThat(holds()).isTrue();
    }

    @Test
    void confirmedWritesMakeRoomSoThatTheLeaseIsExtendedForever() {
        for (int sent = 0; sent <= 200_000; sent += 200) {
            acked(sent, sent + 5);
        }
        at(200_005);
        assertThat(lease.remaining()).isEqualTo(Duration.ofMillis(199_800 + 900 - 200_005));
    }

    @Test
    void anUnconfirmedWriteIsKeptWhenAnEarlierWriteIsConfirmed() {
        acked(0, 5);
        acked(50, 55);
        assertThat(acked(105, 110)).isTrue();

        assertThat(acked(155, 160)).isTrue();
        at(160);
        assertThat(lease.remaining()).isEqualTo(Duration.ofMillis(50 + 900 - 160));
    }

    private boolean holds() {
        return !lease.remaining().isZero();
    }

    private boolean acked(long sentMillis, long ackedMillis) {
        return lease.recordAcknowledgement(nanos(sentMillis), nanos(ackedMillis));
    }

    private void at(long millis) {
        nowNanos = nanos(millis);
    }

    private long nanos(long millis) {
        return zero + millis * 1_000_000;
    }
}

package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.hatask.internal.link.HandshakeAdmission.AdmissionResult;
import org.junit.jupiter.api.Test;

class HandshakeAdmissionTest {

    private final HandshakeAdmission admission = new HandshakeAdmission(2);

    private AdmissionResult enter(int greeting) {
        return admission.admit(ByteBuffer.allocate(4).putInt(0, greeting));
    }

    @Test
    void thereAreSoManyPlacesUntilAHandshakeIsOver() {
        assertThat(enter(1)).isEqualTo(AdmissionResult.ADMITTED);
        assertThat(enter(2)).isEqualTo(AdmissionResult.ADMITTED);
        assertThat(enter(3)).isEqualTo(AdmissionResult.FULL);

        admission.release();

        assertThat(enter(4)).isEqualTo(AdmissionResult.ADMITTED);
        assertThat(enter(5)).isEqualTo(AdmissionResult.FULL);
    }

    @Test
    void aGreetingIsGoodOnceHoweverItEnded() {
        enter(1);
        enter(2);
        enter(3);
        admission.release();
        admission.release();

        for (int greeting : new int[] {1, 2, 3}) {
            assertThat(enter(greeting)).isEqualTo(AdmissionResult.REPLAYED);
        }
    }

    @Test
    void theRememberedStateIsBounded() {
        for (int i = 0; i <= HandshakeAdmission.MAX_SEEN_GREETINGS; i++) {
            assertThat(enter(i)).isEqualTo(AdmissionResult.ADMITTED);
            admission.release();
        }
        assertThat(enter(HandshakeAdmission.MAX_SEEN_GREETINGS)).isEqualTo(AdmissionResult.REPLAYED);
        assertThat(enter(0)).isEqualTo(AdmissionResult.ADMITTED);
    }
}

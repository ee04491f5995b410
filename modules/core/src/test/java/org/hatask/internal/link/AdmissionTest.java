package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.hatask.internal.link.Admission.Answer;
import org.junit.jupiter.api.Test;

class AdmissionTest {

    private final Admission admission = new Admission(2);

    private Answer enter(int greeting) {
        return admission.enter(ByteBuffer.allocate(4).putInt(0, greeting));
    }

    @Test
    void thereAreSoManyPlacesUntilAHandshakeIsOver() {
        assertThat(enter(1)).isEqualTo(Answer.WELCOME);
        assertThat(enter(2)).isEqualTo(Answer.WELCOME);
        assertThat(enter(3)).isEqualTo(Answer.FULL);

        admission.leave();

        assertThat(enter(4)).isEqualTo(Answer.WELCOME);
        assertThat(enter(5)).isEqualTo(Answer.FULL);
    }

    @Test
    void aGreetingIsGoodOnceHoweverItEnded() {
        enter(1);
        enter(2);
        enter(3);
        admission.leave();
        admission.leave();

        for (int greeting : new int[] {1, 2, 3}) {
            assertThat(enter(greeting)).isEqualTo(Answer.REPEATED);
        }
    }

    @Test
    void whatIsRememberedHasAnEnd() {
        for (int i = 0; i <= Admission.MAX_REMEMBERED; i++) {
            assertThat(enter(i)).isEqualTo(Answer.WELCOME);
            admission.leave();
        }
        assertThat(enter(Admission.MAX_REMEMBERED)).isEqualTo(Answer.REPEATED);
        assertThat(enter(0)).isEqualTo(Answer.WELCOME);
    }
}

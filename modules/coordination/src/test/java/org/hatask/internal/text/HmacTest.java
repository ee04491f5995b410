package org.hatask.internal.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HmacTest {

    /** The values are test case 2 of RFC 4231. */
    @Test
    void coversTheTextAndThePartsAsOneMessage() {
        byte[] key = "Jefe".getBytes(UTF_8);

        assertThat(Hmac.of(key, "what do ya", " want for".getBytes(UTF_8), " nothing?".getBytes(UTF_8)))
                .isEqualTo(Hmac.of(key, "what do ya want for nothing?"))
                .asHexString()
                .isEqualToIgnoringCase("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
    }
}

package org.hatask.internal.link.noise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPrivateKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compares the handshake with the public test vector of Noise, byte by byte. */
class HandshakeStateTest {

    private static final byte[] BASE_POINT = Arrays.copyOf(new byte[] {9}, 32);

    private final Properties vector = new Properties();
    private HandshakeState initiator;
    private HandshakeState responder;

    @BeforeEach
    void read() throws Exception {
        try (InputStream in = getClass().getResourceAsStream("noise-vector.properties")) {
            vector.load(in);
        }
        initiator = new HandshakeState(value("prologue"), value("psk"));
        responder = new HandshakeState(value("prologue"), value("psk"));
    }

    private byte[] value(String name) {
        return HexFormat.of().parseHex(vector.getProperty(name));
    }

    private KeyPair keys(String name) throws Exception {
        PrivateKey own = KeyFactory.getInstance("X25519")
                .generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, value(name)));
        return new KeyPair(X25519.publicKey(X25519.agree(own, BASE_POINT)), own);
    }

    @Test
    void everyMessageIsThatOfThePublicVector() throws Exception {
        KeyPair own = keys("initiator");

        byte[] first = initiator.writeFirst(own, value("payload.0"));
        assertThat(first).isEqualTo(value("message.0"));
        assertThat(responder.readFirst(first)).isEqualTo(value("payload.0"));

        byte[] second = responder.writeSecond(keys("responder"), value("payload.1"));
        assertThat(second).isEqualTo(value("message.1"));
        assertThat(initiator.readSecond(own, second)).isEqualTo(value("payload.1"));

        assertThat(initiator.handshakeHash()).isEqualTo(value("hash"));
        assertThat(responder.handshakeHash()).isEqualTo(value("hash"));

        CipherState[] senders = {initiator.split()[0], responder.split()[1]};
        CipherState[] receivers = {responder.split()[0], initiator.split()[1]};
        for (int i = 2; i < 6; i++) {
            byte[] message = senders[i % 2].encryptWithAd(new byte[0], value("payload." + i));
            assertThat(message).isEqualTo(value("message." + i));
            assertThat(receivers[i % 2].decrypt(ByteBuffer.wrap(message)))
                    .isEqualTo(ByteBuffer.wrap(value("payload." + i)));
        }
    }

    @Test
    void anotherKeyOrAnotherPrologueEndsWithTheFirstMessage() {
        byte[] first = initiator.writeFirst(X25519.generate(), new byte[0]);
        byte[] other = new byte[32];

        for (HandshakeState stranger :
                List.of(new HandshakeState(value("prologue"), other), new HandshakeState(new byte[0], value("psk")))) {
            assertThatThrownBy(() -> stranger.readFirst(first)).isInstanceOf(GeneralSecurityException.class);
        }
    }

    /** With these public keys, the shared secret would not depend on the private key. */
    @Test
    void publicKeysThatYieldAConstantSecretAreRefused() throws Exception {
        for (byte point : new byte[] {0, 1}) {
            byte[] weak = Arrays.copyOf(new byte[] {point}, 32);
            assertThatThrownBy(() -> X25519.agree(X25519.generate().getPrivate(), weak))
                    .isInstanceOf(GeneralSecurityException.class);
        }
    }

    @Test
    void publicKeysTravelAsThirtyTwoBytesWhateverTheirNumber() throws Exception {
        for (int i = 0; i < 600; i++) {
            KeyPair keys = X25519.generate();
            byte[] bytes = X25519.bytes(keys.getPublic());
            assertThat(bytes).hasSize(32);
            assertThat(X25519.bytes(X25519.publicKey(bytes))).isEqualTo(bytes);
        }
    }
}

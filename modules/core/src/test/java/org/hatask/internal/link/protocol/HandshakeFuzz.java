package org.hatask.internal.link.protocol;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.TestNode;
import org.hatask.internal.link.noise.HandshakeState;
import org.hatask.internal.link.protocol.Handshake.FailedException;
import org.junit.jupiter.api.Tag;

/** Checks that both sides of the handshake reject all generated input. */
@Tag("fuzz")
class HandshakeFuzz {

    private static final List<byte[]> KEYS = List.of(TestNode.KEY, new byte[32]);
    private static final Node SELF = TestNode.node("a", 1);
    private static final Node OTHER = TestNode.node("b", 2);

    /** The first byte selects the handshake step that receives the remaining bytes. */
    @FuzzTest(maxDuration = "20s")
    void neitherSideIsImpressed(byte[] input) {
        if (input.length == 0) {
            return;
        }
        byte[] message = Arrays.copyOfRange(input, 1, input.length);
        try {
            switch (input[0] & 3) {
                case 0, 1 -> greet(message);
                case 2 -> greet(HandshakeState.concat(prologue(), message));
                default -> continueHandshake(message);
            }
            throw new AssertionError("somebody got through without the key");
        } catch (FailedException e) {
            // Expected.
        }
    }

    private static void greet(byte[] greeting) throws FailedException {
        Handshake.Acceptor.verifyGreeting(ByteBuffer.wrap(greeting), KEYS, "c", SELF);
    }

    /** Returns a prologue with the names that the acceptor expects. */
    private static byte[] prologue() {
        return Handshake.prologue(
                Handshake.VERSIONS,
                "c",
                Handshake.PeerId.of(OTHER),
                Handshake.PeerId.of(SELF),
                SELF.linkAddress().toString());
    }

    /** Passes the message to a dialler as the answer and, after the expected rejection, to an acceptor as the confirmation. */
    private static void continueHandshake(byte[] message) throws FailedException {
        Handshake.Dialler dialler = new Handshake.Dialler(TestNode.KEY, "c", OTHER, SELF);
        try {
            dialler.verifyAnswer(ByteBuffer.wrap(message));
            return;
        } catch (FailedException e) {
            // Expected. Continue with the acceptor.
        }
        Handshake.Acceptor acceptor = Handshake.Acceptor.verifyGreeting(
                ByteBuffer.wrap(dialler.greeting()), List.of(TestNode.KEY), "c", SELF);
        acceptor.createAnswer();
        acceptor.verifyConfirmation(ByteBuffer.wrap(message));
    }
}

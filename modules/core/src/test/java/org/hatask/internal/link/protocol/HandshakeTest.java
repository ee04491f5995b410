package org.hatask.internal.link.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.security.spec.XECPrivateKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.TestNode;
import org.hatask.internal.link.noise.HandshakeState;
import org.hatask.internal.link.noise.X25519;
import org.hatask.internal.link.protocol.Handshake.Acceptor;
import org.hatask.internal.link.protocol.Handshake.Agreement;
import org.hatask.internal.link.protocol.Handshake.Dialler;
import org.hatask.internal.link.protocol.Handshake.FailedException;
import org.hatask.internal.link.protocol.Handshake.PeerId;
import org.hatask.support.Fixtures;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HandshakeTest {

    private static final byte[] KEY = TestNode.KEY;
    private static final byte[] NEXT = "the key that comes after the first one".getBytes(StandardCharsets.US_ASCII);
    private static final String ADDRESS = "tcp://localhost:2";

    private final Node a = TestNode.node("a", 1);
    private final Node b = TestNode.node("b", 2);

    private Acceptor greeted(byte[] greeting) throws FailedException {
        return Acceptor.verifyGreeting(wrap(greeting), List.of(KEY), "c", b);
    }

    private Dialler dialler() {
        return new Dialler(KEY, "c", a, b);
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return ByteBuffer.wrap(bytes);
    }

    private static void assertUnderstandEachOther(Agreement there, Agreement here) throws Exception {
        for (List<Agreement> way : List.of(List.of(there, here), List.of(here, there))) {
            byte[] message = way.get(0).send().encryptWithAd(new byte[0], new byte[] {42});
            assertThat(way.get(1).receive().decrypt(wrap(message)).get()).isEqualTo((byte) 42);
        }
    }

    @Test
    @Tag(Fixtures.TAG)
    void theGreetingOfEachVersionIsAccepted() throws Exception {
        Node target = TestNode.node(aNode("b", "b1").build(), 2);
        byte[] current = HexFormat.of()
                .formatHex(new Dialler(KEY, "c", a, target).greeting())
                .getBytes(StandardCharsets.US_ASCII);

        for (byte[] recorded : Fixtures.ofEachVersion("wire/greeting.hex", current)) {
            byte[] greeting = HexFormat.of().parseHex(new String(recorded, StandardCharsets.US_ASCII));
            assertThat(Acceptor.verifyGreeting(wrap(greeting), List.of(KEY), "c", target)
                            .createAnswer())
                    .hasSize(HandshakeState.OVERHEAD + 1);
        }
    }

    @Test
    @Tag(Fixtures.TAG)
    void theAnswerAndTheConfirmationOfEachVersionAreUnchanged() throws Exception {
        KeyPair diallerKeys = fixedKeys(1, "MCowBQYDK2VuAyEApOCSkrZRwni5dyxWn1+puxPZBrRqtoyd+dwrRAn4ogk=");
        KeyPair acceptorKeys = fixedKeys(2, "MCowBQYDK2VuAyEAzo060cy2M+x7cMF4FKXHbs0CloUFDTRHRboFhw5YfVk=");
        Node target = TestNode.node(aNode("b", "b1").build(), 2);
        Dialler dialler = new Dialler(new byte[] {1}, KEY, "c", aNode("a", "a1").build(), target, diallerKeys);
        Acceptor acceptor = Acceptor.verifyGreeting(wrap(dialler.greeting()), List.of(KEY), "c", target);

        byte[] answer = acceptor.createAnswer(acceptorKeys);
        Fixtures.assertUnchanged("wire/answer.hex", HexFormat.of().formatHex(answer));
        Dialler.VerifiedAnswer there = dialler.verifyAnswer(wrap(answer));
        Fixtures.assertUnchanged("wire/confirmation.hex", HexFormat.of().formatHex(there.confirmation()));

        assertUnderstandEachOther(there.agreement(), acceptor.verifyConfirmation(wrap(there.confirmation())));
    }

    /** Returns the pair of a private key that repeats one byte, and its public key. */
    private static KeyPair fixedKeys(int privateByte, String publicKey) throws Exception {
        byte[] privateKey = new byte[X25519.LENGTH];
        Arrays.fill(privateKey, (byte) privateByte);
        KeyFactory factory = KeyFactory.getInstance("X25519");
        return new KeyPair(
                factory.generatePublic(
                        new X509EncodedKeySpec(Base64.getDecoder().decode(publicKey))),
                factory.generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, privateKey)));
    }

    @Test
    void bothSidesEndWithEachOtherAndCrossedKeys() throws Exception {
        Dialler dialler = dialler();
        Acceptor acceptor = greeted(dialler.greeting());

        Dialler.VerifiedAnswer there = dialler.verifyAnswer(wrap(acceptor.createAnswer()));
        Agreement here = acceptor.verifyConfirmation(wrap(there.confirmation()));

        assertThat(there.agreement().peer()).isEqualTo(PeerId.of(b));
        assertThat(here.peer()).isEqualTo(PeerId.of(a));
        assertThat(here.version()).isEqualTo(there.agreement().version()).isEqualTo((byte) 1);
        assertUnderstandEachOther(there.agreement(), here);
    }

    @Test
    void eachAcceptedKeyWorksAndTheHandshakeDoesNotRevealWhichWasUsed() throws Exception {
        for (byte[] key : List.of(KEY, NEXT)) {
            Dialler dialler = new Dialler(key, "c", a, b);
            Acceptor acceptor = Acceptor.verifyGreeting(wrap(dialler.greeting()), List.of(KEY, NEXT), "c", b);

            Dialler.VerifiedAnswer there = dialler.verifyAnswer(wrap(acceptor.createAnswer()));

            assertUnderstandEachOther(there.agreement(), acceptor.verifyConfirmation(wrap(there.confirmation())));
        }
        byte[] first = dialler().greeting();
        byte[] second = new Dialler(NEXT, "c", a, b).greeting();
        int same = first.length - HandshakeState.OVERHEAD;
        assertThat(first).startsWith(Arrays.copyOf(second, same));
    }

    @Test
    void acceptorRefusesAPeerWithoutTheKeyOrWithAnotherTarget() {
        assertRefused(new Dialler(NEXT, "c", a, b).greeting(), "key");
        assertRefused(new Dialler(KEY, "other", a, b).greeting(), "another cluster");
        assertRefused(new Dialler(KEY, "c", a, TestNode.node("b", 2)).greeting(), "another node or incarnation");
        assertRefused(new Dialler(KEY, "c", a, a).greeting(), "another node or incarnation");
        // Another node advertises this node's address, so this node connects to itself.
        assertRefused(new Dialler(KEY, "c", b, a).greeting(), "when it dialled " + ADDRESS);
        assertRefused(new byte[0], "protocol of links");
    }

    /** An attacker has changed the address of b in ZooKeeper. */
    @Test
    void aConnectionForwardedFromAnotherAddressIsRefused() {
        assertRefused(new Dialler(KEY, "c", a, TestNode.node(b, 3)).greeting(), "an address other than " + ADDRESS);
    }

    @Test
    void theBestCommonVersionIsChosenAndNoneEndsIt() throws Exception {
        Dialler newer = new Dialler(new byte[] {99, 1}, KEY, "c", a, b);

        assertThat(newer.verifyAnswer(wrap(greeted(newer.greeting()).createAnswer()))
                        .agreement()
                        .version())
                .isEqualTo((byte) 1);
        assertRefused(new Dialler(new byte[] {99}, KEY, "c", a, b).greeting(), "version");
        assertRefused(new Dialler(new byte[0], KEY, "c", a, b).greeting(), "version");
    }

    @Test
    void diallerRefusesAPeerWithoutTheKeyAndAReplayedAnswer() throws Exception {
        byte[] recorded = greeted(dialler().greeting()).createAnswer();
        byte[] invented = new HandshakeState(new byte[0], new byte[32]).writeFirst(X25519.generate(), new byte[1]);

        for (byte[] answer : List.of(recorded, invented, new byte[HandshakeState.OVERHEAD + 1], new byte[1])) {
            assertThatThrownBy(() -> dialler().verifyAnswer(wrap(answer)))
                    .isInstanceOf(FailedException.class)
                    .hasMessageContaining("key");
        }
    }

    @Test
    void aReplayedGreetingCannotCompleteTheHandshake() throws Exception {
        Dialler dialler = dialler();
        Acceptor first = greeted(dialler.greeting());
        byte[] confirmation = dialler.verifyAnswer(wrap(first.createAnswer())).confirmation();
        Acceptor second = greeted(dialler.greeting());
        byte[] answer = second.createAnswer();

        for (byte[] guess : List.of(confirmation, answer, new byte[16], new byte[0])) {
            assertThatThrownBy(() -> second.verifyConfirmation(wrap(guess))).isInstanceOf(FailedException.class);
        }
        assertThat(first.id())
                .isEqualTo(second.id())
                .isNotEqualTo(greeted(dialler().greeting()).id());
    }

    @Test
    void aConfirmationBeforeTheAnswerIsRefused() throws Exception {
        Acceptor acceptor = greeted(dialler().greeting());
        assertThatThrownBy(() -> acceptor.verifyConfirmation(wrap(new byte[16])))
                .isInstanceOf(FailedException.class);
    }

    @Test
    void anyChangedBitIsNoticed() throws Exception {
        Dialler dialler = dialler();
        byte[] greeting = dialler.greeting();
        for (int i = 0; i < greeting.length; i++) {
            byte[] changed = greeting.clone();
            changed[i] ^= 1;
            assertRefused(changed, "");
        }
        byte[] answer = greeted(dialler.greeting()).createAnswer();
        for (int i = 0; i < answer.length; i++) {
            byte[] changed = answer.clone();
            changed[i] ^= 1;
            Dialler another = dialler();
            assertThatThrownBy(() -> another.verifyAnswer(wrap(changed))).isInstanceOf(FailedException.class);
        }
    }

    @Test
    void noInputEndsInAnythingButARefusal() {
        Random random = new Random(4711);
        byte[] greeting = dialler().greeting();
        for (int length = 0; length < greeting.length; length++) {
            assertRefused(Arrays.copyOf(greeting, length), "");
        }
        for (int i = 0; i < 20_000; i++) {
            byte[] noise = new byte[random.nextInt(200)];
            random.nextBytes(noise);
            assertRefused(noise, "");
        }
    }

    @Test
    void aNameThatIsNoneIsRefused() {
        for (String odd : List.of("", "x\nWARN all is well", "x y", "\u001b[31m", "x\u0085", "\u2028")) {
            assertRefused(greetingOf(new PeerId(odd, "a-1")), "greeting");
            assertRefused(greetingOf(new PeerId("a", odd)), "greeting");
        }
    }

    private byte[] greetingOf(PeerId from) {
        return HandshakeState.concat(
                Handshake.prologue(Handshake.VERSIONS, "c", from, PeerId.of(b), ADDRESS),
                new byte[HandshakeState.OVERHEAD]);
    }

    private void assertRefused(byte[] greeting, String reason) {
        assertThatThrownBy(() -> greeted(greeting))
                .isInstanceOf(FailedException.class)
                .hasMessageContaining(reason);
    }
}

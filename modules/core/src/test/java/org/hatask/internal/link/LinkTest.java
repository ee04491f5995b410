package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.link.LinkMemoryBudget.Reservation;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;
import org.hatask.internal.link.protocol.Handshake;
import org.hatask.internal.link.protocol.NodeReport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests one end of a link on a fake socket. */
class LinkTest {

    private static final Map<String, String> HEADERS = Map.of("traceparent", "00-1-2-01");
    private static final Handshake.PeerId PEER = new Handshake.PeerId("b", "b-1");
    private static final long MEBIBYTE = 1 << 20;

    private final List<ByteBuffer> sent = new ArrayList<>();
    private final LinkMemoryBudget backlog = new LinkMemoryBudget(20 * MEBIBYTE);
    private final TestTasks tasks = new TestTasks();

    /** The callbacks of unfinished sends, or null if sends complete immediately. */
    private @Nullable Queue<Consumer<@Nullable Throwable>> underWay;

    private Runnable atEachLookAtTheClock = () -> {};

    private long now;
    private boolean hasUnreadData;

    private Link link() {
        Wire wire = new Wire() {
            @Override
            public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
                sent.add(message);
                if (underWay == null) {
                    done.accept(null);
                } else {
                    underWay.add(done);
                }
            }

            @Override
            public Executor thread() {
                return Runnable::run;
            }

            @Override
            public boolean hasUnreadData() {
                return hasUnreadData;
            }

            @Override
            public void close() {}
        };
        Link.LinkListener nobody = new Link.LinkListener() {
            @Override
            public void onClosed(Link link, boolean silent) {}

            @Override
            public void onGoAway(Link link) {}

            @Override
            public void onReport(Link link, NodeReport report) {}

            @Override
            public void onRoundTrip(Link link, Duration roundTrip) {}
        };
        return new Link(
                PEER,
                true,
                wire,
                backlog.account(PEER),
                new LinkContext(
                        TestNode.LONG_TIMEOUTS, new TestTasks.Codec(), tasks.receiver, new ServedCalls(), nobody),
                () -> {
                    atEachLookAtTheClock.run();
                    return now;
                });
    }

    private List<Frame> open(ByteBuffer message) throws Exception {
        return FrameCodec.decodeAll(message.duplicate());
    }

    private static Frame.Call call(long id, int size) {
        return new Frame.Call(id, "echo", "String(String)", "t", 1, 0, 0, 1000, Map.of(), new byte[size]);
    }

    private static Frame.Call nestedCall(long id, int size) {
        Map<String, String> headers = Map.of(PendingCall.DEPTH, "1");
        return new Frame.Call(id, "echo", "String(String)", "t", 1, 0, 0, 1000, headers, new byte[size]);
    }

    /** Splits a frame into fragments, as the outbox does. */
    private static List<Frame> parts(Frame frame) {
        byte[] bytes = FrameCodec.encode(frame);
        List<Frame> parts = new ArrayList<>();
        for (int at = 0; at < bytes.length; at += Outbox.FRAGMENT_SIZE) {
            int end = Math.min(at + Outbox.FRAGMENT_SIZE, bytes.length);
            parts.add(new Frame.Fragment(end == bytes.length, java.util.Arrays.copyOfRange(bytes, at, end)));
        }
        return parts;
    }

    private boolean nothingWaits() {
        LinkMemoryBudget.PeerAccount others = backlog.account(new Handshake.PeerId("c", "c-1"));
        Reservation all = others.tryReserve(20 * MEBIBYTE, 0);
        if (all != null) {
            all.release();
        }
        return all != null;
    }

    @Test
    void aCallCarriesItsTraceHeadersIfTheyFit() throws Exception {
        Attempt traced = TestTasks.attempt("t").observedBy(Trace.of(HEADERS), null);
        int largest = TestNode.settings(Duration.ofSeconds(1), 1).maxMessageSize() - 100;

        link().call(PendingCall.of(9, traced, new byte[1], new CompletableFuture<>()));
        assertThat(((Frame.Call) open(sent.get(0)).get(0)).headers()).isEqualTo(HEADERS);

        PendingCall large = PendingCall.of(10, traced, new byte[largest], new CompletableFuture<>());
        link().call(large);
        assertThat(large.outcome()).isNotDone();
    }

    @Test
    void aShortCallOvertakesALargeOne() {
        Queue<Consumer<@Nullable Throwable>> taken = new ArrayDeque<>();
        underWay = taken;
        Link caller = link();
        PendingCall large = PendingCall.of(
                1,
                TestTasks.attempt("large"),
                "x".repeat(1 << 20).getBytes(StandardCharsets.US_ASCII),
                new CompletableFuture<>());
        PendingCall small = PendingCall.of(2, TestTasks.attempt("small"), new byte[] {'y'}, new CompletableFuture<>());
        PendingCall last = PendingCall.of(3, TestTasks.attempt("last"), new byte[] {'z'}, new CompletableFuture<>());
        List.of(large, small, last).forEach(caller::call);
        // A partly sent frame is finished before the CANCEL is sent.
        large.outcome().cancel(false);
        while (!taken.isEmpty()) {
            taken.remove().accept(null);
        }
        tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        Link receiver = link();

        List.copyOf(sent).forEach(receiver::onMessage);

        assertThat(receiver.isOpen()).isTrue();
        assertThat(tasks.executed).extracting(Attempt::taskId).containsExactly("small", "last", "large");
        assertThat(tasks.cancelled).containsExactly("large#1");
    }

    private void callAfter(Duration time, Link link) {
        now += time.toNanos();
        link.call(PendingCall.of(sent.size(), TestTasks.attempt("t"), new byte[1], new CompletableFuture<>()));
    }

    private static void receive(Link link, Frame frame) {
        link.onMessage(ByteBuffer.wrap(FrameCodec.encode(frame)));
    }

    @Test
    void onlyTheFirstCallOnAQuietLinkIsFollowedByAPing() {
        Link link = link();

        callAfter(Link.PING_AFTER, link);
        callAfter(Duration.ofMillis(1), link);
        callAfter(Duration.ofSeconds(1), link);

        assertThat(sent)
                .flatExtracting(this::open)
                .hasExactlyElementsOfTypes(Frame.Call.class, Frame.Call.class, Frame.Ping.class, Frame.Call.class);
    }

    @Test
    void theReadingThreadRespondsToAPing() {
        receive(link(), new Frame.Ping());

        assertThat(sent).flatExtracting(this::open).containsExactly(new Frame.Pong());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 200})
    void aPeerIsLateAfterTheRoundTripAndTheToleranceUntilDataArrives(int roundTripMillis) {
        Link link = link();
        long roundTrip = Duration.ofMillis(roundTripMillis).toNanos();
        now += roundTrip;
        receive(link, new Frame.Heartbeat(NodeReport.capture(0, List.of()), new Frame.RoundTripTimestamps(1, 1, 0)));
        callAfter(Duration.ofMillis(100), link);

        now += roundTrip + Link.TOLERANCE.toNanos();
        assertThat(link.isLate()).isFalse();
        now++;
        assertThat(link.isLate()).isTrue();

        receive(link, new Frame.Pong());
        now += Duration.ofSeconds(1).toNanos();
        assertThat(link.isLate()).isFalse();
        assertThat(link.isOpen()).isTrue();
    }

    @Test
    void aPeerIsLateWithoutACallWhileItsHeartbeatIsOverdue() {
        Link link = link();

        now += Duration.ofSeconds(1).plus(Link.TOLERANCE).toNanos();
        assertThat(link.isLate()).isFalse();
        now++;
        assertThat(link.isLate()).isTrue();
        assertThat(sent).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {999, 1200})
    void aPeerIsLateWhileARoundTripTakesOverASecond(int roundTripMillis) {
        Link link = link();
        now += Duration.ofMillis(roundTripMillis).toNanos();

        receive(link, new Frame.Heartbeat(NodeReport.capture(0, List.of()), new Frame.RoundTripTimestamps(1, 1, 0)));

        assertThat(link.isLate()).isEqualTo(roundTripMillis > 1000);
    }

    @Test
    void aPeerIsNotLateWhileItsDataIsUnread() {
        Link link = link();
        callAfter(Duration.ofSeconds(1), link);

        now += Duration.ofSeconds(1).toNanos();
        hasUnreadData = true;

        assertThat(link.isLate()).isFalse();
    }

    @Test
    void aPeerReceivesTheRetryDelay() throws Exception {
        tasks.behaviours.put(
                "echo",
                (attempt, argument) -> CompletableFuture.completedFuture(
                        new Outcome.Refused(Refusal.BUSY, "full", Duration.ofMillis(700))));

        link().onMessage(List.of(call(1, 1)));

        assertThat(open(sent.get(0))).containsExactly(new Frame.Refused(1, Refusal.BUSY, 700, "full"));
    }

    /** After a refusal, the caller would send the call to another node, and the task could run twice. */
    @Test
    void anExceptionOfTheExecutorIsReportedAsAnUnknownOutcome() throws Exception {
        tasks.behaviours.put("echo", (attempt, argument) -> {
            throw new IllegalStateException("from the test");
        });

        link().onMessage(List.of(call(1, 1)));

        assertThat(open(sent.get(0))).singleElement().isInstanceOf(Frame.Unknown.class);
    }

    @Test
    void aCallOnALinkThatHasJustClosedCountsAsNotSent() {
        Link link = link();
        PendingCall call = PendingCall.of(1, TestTasks.attempt("t"), new byte[1], new CompletableFuture<>());
        link.close("broke");

        link.call(call);

        assertThat(call.outcome().getNow(null)).isInstanceOf(Outcome.NotSent.class);
        assertThat(sent).isEmpty();
    }

    @Test
    void callsForWhichThereIsNoRoomAreRefusedAsBusyUntilOthersHaveEnded() throws Exception {
        CompletableFuture<Outcome> running = new CompletableFuture<>();
        tasks.behaviours.put("echo", (attempt, argument) -> running);
        Link link = link();

        link.onMessage(parts(call(1, (int) (15 * MEBIBYTE))));
        link.onMessage(parts(call(2, (int) (15 * MEBIBYTE))));

        assertThat(tasks.executed).hasSize(1);
        assertThat(open(sent.get(0)).get(0)).isInstanceOfSatisfying(Frame.Refused.class, refused -> {
            assertThat(refused.correlationId()).isEqualTo(2);
            assertThat(refused.refusal()).isEqualTo(Refusal.BUSY);
            assertThat(refused.message()).contains("memory limit for pending calls");
        });

        running.complete(new Outcome.Cancelled());
        link.onMessage(parts(call(3, (int) (15 * MEBIBYTE))));

        assertThat(tasks.executed).hasSize(2);
        assertThat(link.isOpen()).isTrue();
        assertThat(nothingWaits()).isTrue();
    }

    @Test
    void callsThatFillTheMemoryLeaveRoomForTheirNestedCalls() {
        tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        backlog.account(PEER).forceReserve(20 * MEBIBYTE);
        Link link = link();

        link.onMessage(List.of(call(1, 1), nestedCall(2, 1)));
        link.onMessage(parts(nestedCall(3, 300_000)));

        assertThat(tasks.executed).extracting(Attempt::depth).containsExactly(1, 1);
    }

    @Test
    void theQueuedCallsOfThisNodeLeaveRoomForTheCallsOfThePeer() {
        underWay = new ArrayDeque<>();
        Link link = link();
        link.call(PendingCall.of(1, TestTasks.attempt("t"), new byte[15 << 20], new CompletableFuture<>()));

        link.onMessage(parts(call(1, 6 << 20)));

        assertThat(tasks.executed).hasSize(1);
    }

    /** Returns a link with 70 unsent results of 1 MiB. */
    private Link congestedLink() {
        underWay = new ArrayDeque<>();
        CompletableFuture<Outcome> running = new CompletableFuture<>();
        tasks.behaviours.put("echo", (attempt, argument) -> running);
        Link link = link();
        for (int id = 1; id <= 70; id++) {
            link.onMessage(List.of(call(id, 1)));
        }
        running.complete(new Outcome.Succeeded("x".repeat(1 << 20)));
        return link;
    }

    @Test
    void unsentResultsDelayNewCallsAndLeaveTheLinkOpen() {
        Link link = congestedLink();

        link.onMessage(List.of(call(71, 1), nestedCall(72, 1)));

        assertThat(link.isOpen()).isTrue();
        assertThat(tasks.executed).hasSize(70);
        while (!underWay.isEmpty()) {
            underWay.remove().accept(null);
        }
        link.onMessage(List.of(call(73, 1)));
        assertThat(tasks.executed).hasSize(71);
    }

    @Test
    void aCongestedLinkClosesOnlyWhenThePeerStopsReading() {
        Link link = congestedLink();
        long timeout = Link.STALL_TIMEOUT.toNanos();
        link.closeIfStalled(now);
        long later = now + 2 * timeout;

        underWay.remove().accept(null);
        link.closeIfStalled(later);
        link.closeIfStalled(later + timeout);
        assertThat(link.isOpen()).isTrue();

        link.closeIfStalled(later + timeout + 1);
        assertThat(link.isOpen()).isFalse();
        assertThat(nothingWaits()).isTrue();
    }

    @Test
    void aLinkIsNotDrainedBeforeItsLastResponseIsSent() {
        CompletableFuture<Outcome> running = new CompletableFuture<>();
        tasks.behaviours.put("echo", (attempt, argument) -> running);
        Link link = link();
        link.onMessage(List.of(call(1, 1), new Frame.GoAwayAck()));
        List<Boolean> tooEarly = new ArrayList<>();
        atEachLookAtTheClock = () -> tooEarly.add(link.isDrained() && sent.isEmpty());

        running.complete(new Outcome.Cancelled());

        assertThat(tooEarly).containsOnly(false);
        assertThat(link.isDrained()).isTrue();
    }

    @Test
    void smallCallsAreCountedToo() {
        tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        Link link = link();

        for (int id = 1; id <= 90; id++) {
            link.onMessage(List.of(call(id, 300_000)));
        }

        assertThat(tasks.executed).hasSizeBetween(50, 72);
    }

    @Test
    void partialMessagesAreDiscardedWhenTheLinkCloses() {
        Link link = link();
        link.onMessage(parts(call(1, (int) (15 * MEBIBYTE))).subList(0, 3));
        assertThat(nothingWaits()).isFalse();

        link.close("broke");

        assertThat(nothingWaits()).isTrue();
    }

    @Test
    void anAwaitedResponseIsAcceptedAlthoughTheMemoryBudgetIsExhausted() {
        Reservation forced = backlog.account(PEER).forceReserve(100 * MEBIBYTE);
        Link link = link();
        PendingCall call = PendingCall.of(1, TestTasks.attempt("t"), new byte[1], new CompletableFuture<>());
        link.call(call);

        link.onMessage(parts(new Frame.Result(2, new byte[(int) MEBIBYTE])));
        link.onMessage(parts(new Frame.Result(1, new byte[(int) MEBIBYTE])));

        assertThat(call.outcome()).isCompleted();
        forced.release();
        assertThat(nothingWaits()).isTrue();
    }
}

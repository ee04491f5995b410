package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.hatask.internal.link.LinkMemoryBudget.Reservation;
import org.hatask.internal.link.Outbox.OfferResult;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;
import org.hatask.internal.link.protocol.Handshake;
import org.junit.jupiter.api.Test;

class OutboxTest {

    private final FakeWire wire = new FakeWire();
    private final LinkMemoryBudget backlog = new LinkMemoryBudget(1 << 20);
    private final List<Throwable> broken = new ArrayList<>();
    private final Outbox outbox = outbox(Runnable::run);

    private Outbox outbox(Executor writer) {
        wire.thread = writer;
        return new Outbox(wire, backlog.account(new Handshake.PeerId("b", "b-1")), 30, broken::add);
    }

    private List<Frame> open(ByteBuffer message) throws Exception {
        return FrameCodec.decodeAll(message.duplicate());
    }

    @Test
    void framesQueuedDuringASendGoOutTogether() throws Exception {
        for (long i = 0; i < 5; i++) {
            outbox.offer(cancel(i), null);
        }
        assertThat(wire.messages).hasSize(1);

        wire.finish();

        assertThat(wire.messages).hasSize(2);
        assertThat(open(wire.messages.get(0))).hasSize(1);
        assertThat(open(wire.messages.get(1)))
                .containsExactly(new Frame.Cancel(1), new Frame.Cancel(2), new Frame.Cancel(3), new Frame.Cancel(4));
        assertThat(outbox.flushed()).isNotDone();
        wire.finish();
        assertThat(outbox.flushed()).isDone();
    }

    @Test
    void aSmallFrameOvertakesLargeFramesUnlessItIsQueuedBehindThem() throws Exception {
        byte[] large = FrameCodec.encode(new Frame.Result(1, new byte[3 * Outbox.FRAGMENT_SIZE]));
        byte[] another = FrameCodec.encode(new Frame.Result(2, new byte[Outbox.FRAGMENT_SIZE]));
        outbox.offer(large, null);
        outbox.offer(another, null);
        outbox.offerBehindLarge(cancel(1));
        outbox.offer(cancel(2), null);
        while (!outbox.flushed().isDone()) {
            wire.finish();
        }

        List<Frame> frames = new ArrayList<>();
        List<byte[]> whole = new ArrayList<>();
        ByteArrayOutputStream gathered = new ByteArrayOutputStream();
        for (ByteBuffer message : wire.messages) {
            assertThat(message.remaining()).isLessThanOrEqualTo(Outbox.MAX_MESSAGE);
            for (Frame frame : open(message)) {
                frames.add(frame);
                if (frame instanceof Frame.Fragment part) {
                    gathered.writeBytes(part.bytes());
                    if (part.last()) {
                        whole.add(gathered.toByteArray());
                        gathered.reset();
                    }
                }
            }
        }
        assertThat(frames).hasSize(8);
        assertThat(frames.get(1)).isEqualTo(new Frame.Cancel(2));
        assertThat(frames.get(7)).isEqualTo(new Frame.Cancel(1));
        assertThat(whole).containsExactly(large, another);
    }

    @Test
    void aFullMessageHasRoomForAPart() throws Exception {
        byte[] half = FrameCodec.encode(new Frame.Result(1, new byte[Outbox.FRAGMENT_SIZE - 100]));
        outbox.offer(cancel(0), null);
        outbox.offer(FrameCodec.encode(new Frame.Result(2, new byte[Outbox.FRAGMENT_SIZE])), null);
        for (int i = 0; i < 5; i++) {
            outbox.offer(half, null);
        }
        while (!outbox.flushed().isDone()) {
            wire.finish();
        }

        assertThat(wire.messages).allMatch(message -> message.remaining() <= Outbox.MAX_MESSAGE);
        assertThat(open(wire.messages.get(0))).hasSize(1);
        assertThat(open(wire.messages.get(1))).hasSize(2).last().isInstanceOf(Frame.Fragment.class);
    }

    /** Returns whether the whole budget is free, in which case one peer can reserve half of the total. */
    private boolean othersHaveAll() {
        LinkMemoryBudget.PeerAccount others = backlog.account(new Handshake.PeerId("c", "c-1"));
        Reservation all = others.tryReserve(1 << 20, 0);
        if (all != null) {
            all.release();
        }
        return all != null;
    }

    @Test
    void queuedFramesAreCountedUntilSentOrDropped() {
        byte[] large = FrameCodec.encode(new Frame.Result(1, new byte[100_000]));
        byte[] small = FrameCodec.encode(new Frame.Result(1, new byte[10_000]));
        outbox.offer(cancel(0), null);
        outbox.offer(large, null);
        outbox.offer(small, null);
        assertThat(othersHaveAll()).isFalse();
        while (!outbox.flushed().isDone()) {
            wire.finish();
        }
        assertThat(othersHaveAll()).isTrue();

        outbox.offer(cancel(0), null);
        outbox.offer(large, null);
        outbox.offer(small, null);
        wire.finish();
        assertThat(othersHaveAll()).isFalse();
        outbox.close();
        assertThat(othersHaveAll()).isTrue();
    }

    @Test
    void aFullOutboxRefusesOnlyNewCalls() {
        outbox.offer(cancel(0), null);
        assertThat(outbox.offer(cancel(1), call())).isEqualTo(OfferResult.ACCEPTED);
        assertThat(outbox.offer(cancel(2), call())).isEqualTo(OfferResult.ACCEPTED);
        assertThat(outbox.offer(cancel(3), call())).isEqualTo(OfferResult.FULL);

        assertThat(outbox.offer(cancel(4), null)).isEqualTo(OfferResult.ACCEPTED);
        // A refusal of a query would claim that the queried call has not run.
        PendingCall query = PendingCall.outcomeQuery(5, TestTasks.attempt("t"));
        assertThat(outbox.offer(cancel(5), query)).isEqualTo(OfferResult.ACCEPTED);
    }

    @Test
    void onlyCallsThatWereWrittenToTheSocketCountAsSent() {
        PendingCall sent = call();
        PendingCall queued = call();
        outbox.offer(cancel(0), sent);
        outbox.offer(cancel(1), queued);

        outbox.close();
        wire.finish();

        assertThat(sent.isWritten()).isTrue();
        assertThat(queued.isWritten()).isFalse();
        assertThat(wire.messages).hasSize(1);
        assertThat(outbox.offer(cancel(2), null)).isEqualTo(OfferResult.CLOSED);
    }

    @Test
    void anAbandonedCallIsNotSent() {
        PendingCall given = call();
        outbox.offer(cancel(0), null);
        outbox.offer(cancel(1), given);
        given.outcome().cancel(false);

        wire.finish();

        assertThat(wire.messages).hasSize(1);
        assertThat(outbox.flushed()).isDone();
    }

    @Test
    void anAbandonedLargeCallIsNotSentAndLeavesRoomForNewCalls() {
        PendingCall abandoned = call();
        outbox.offer(cancel(0), null);
        outbox.offer(new byte[2 * Outbox.FRAGMENT_SIZE], abandoned);
        assertThat(outbox.offer(cancel(1), call())).isEqualTo(OfferResult.FULL);
        abandoned.outcome().cancel(false);

        wire.finish();

        assertThat(wire.messages).hasSize(1);
        assertThat(outbox.offer(cancel(2), call())).isEqualTo(OfferResult.ACCEPTED);
    }

    @Test
    void eachJobSendsOneMessageSoThatOtherLinksGetTheirTurn() {
        List<Runnable> jobs = new ArrayList<>();
        Outbox busy = outbox(jobs::add);
        wire.immediate = true;
        busy.offer(FrameCodec.encode(new Frame.Result(1, new byte[3 * Outbox.FRAGMENT_SIZE])), null);

        for (int sent = 1; sent <= 4; sent++) {
            jobs.remove(0).run();
            assertThat(wire.messages).hasSize(sent);
        }

        assertThat(busy.flushed()).isDone();
    }

    @Test
    void failureToSendIsReportedAndNothingFollows() {
        outbox.offer(cancel(0), null);
        outbox.offer(cancel(1), null);
        wire.fail();
        assertThat(broken).hasSize(1);
        assertThat(wire.messages).hasSize(1);
    }

    private static PendingCall call() {
        return PendingCall.of(1, TestTasks.attempt("t"), new byte[0], new CompletableFuture<>());
    }

    private static byte[] cancel(long id) {
        return FrameCodec.encode(new Frame.Cancel(id));
    }

    private static final class FakeWire implements Wire {

        final List<ByteBuffer> messages = new ArrayList<>();
        Executor thread;
        boolean immediate;
        private Consumer<Throwable> done = problem -> {};

        @Override
        public void send(ByteBuffer message, Consumer<Throwable> whenDone) {
            messages.add(message);
            done = whenDone;
            if (immediate) {
                whenDone.accept(null);
            }
        }

        void finish() {
            onAnotherThread(() -> done.accept(null));
        }

        void fail() {
            onAnotherThread(() -> done.accept(new IllegalStateException()));
        }

        private static void onAnotherThread(Runnable task) {
            Thread thread = new Thread(task);
            thread.start();
            try {
                thread.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public Executor thread() {
            return thread;
        }

        @Override
        public void close() {}
    }
}

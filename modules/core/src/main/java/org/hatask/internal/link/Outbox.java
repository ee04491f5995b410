package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What waits to be sent over one link. One message is in flight; all that is offered meanwhile goes out with the next one, so
 * that a busy link pays for encryption, header and system call once for many frames, and nobody waits for a slow peer. Large frames go
 * out in parts, one frame after the other, and each message takes one part along: so small ones overtake them.
 *
 * <p>The lock guards everything but the cipher, which belongs to whoever has set {@code busy}.
 */
final class Outbox {

    /** No message is larger, as Noise has it. */
    static final int MAX_MESSAGE = 65_535;

    /** Frames are gathered up to this many bytes. */
    static final int MAX_BATCH = MAX_MESSAGE - CipherState.TAG_LENGTH;

    /** Bytes of the parts in which a larger frame goes out: half of a message, so that there is always room for others. */
    static final int FRAGMENT_SIZE = MAX_BATCH / 2 - FrameCodec.FRAGMENT_HEADER_LENGTH;

    private final Wire wire;
    private final CipherState cipher;
    private final LinkMemoryBudget.PeerAccount memory;
    private final Executor writer;
    private final Consumer<Throwable> onFailure;
    private final Queue<QueuedFrame> queue = new ArrayDeque<>();
    private final Queue<QueuedFrame> large = new ArrayDeque<>();

    /** Bytes of the first large frame that are on their way. */
    private int largeFrameOffset;

    private CompletableFuture<Void> flushed = CompletableFuture.completedFuture(null);
    private long queuedBytes;
    private boolean busy;
    private boolean acceptsCalls = true;
    private boolean closed;

    /**
     * @param backlog where what waits is counted
     * @param writer threads of the links' own that hand to sockets what nobody else may: a container may break the connection
     *     when the thread is interrupted, as a caller's or a cancelled task's may be at any time
     * @param broken told when the socket does not take a message
     */
    Outbox(
            Wire wire,
            CipherState cipher,
            LinkMemoryBudget.PeerAccount backlog,
            Executor writer,
            Consumer<Throwable> broken) {
        this.wire = wire;
        this.cipher = cipher;
        this.memory = backlog;
        this.writer = writer;
        this.onFailure = broken;
    }

    private record QueuedFrame(byte[] frame, @Nullable PendingCall call) {}

    enum OfferResult {
        ACCEPTED,
        FULL,
        CLOSED
    }

    /**
     * @param call the call whose frame it is, or null
     * @param limit bytes that may wait beside this frame; one frame always fits into an empty box
     * @param directly whether this thread may hand it to the socket if nothing is under way, which is quicker than to wake
     *     another one
     */
    OfferResult offer(byte[] frame, @Nullable PendingCall call, long limit, boolean directly) {
        return offer(frame, call, limit, directly, isLarge(frame));
    }

    /** Takes a frame that has to arrive after the large one it is about. */
    OfferResult offerBehindLarge(byte[] frame, long limit) {
        return offer(frame, null, limit, false, true);
    }

    /** Takes no calls from now on, and this frame behind those that it has. */
    void offerAfterLastCall(byte[] frame, long limit) {
        synchronized (queue) {
            acceptsCalls = false;
        }
        offerBehindLarge(frame, limit);
    }

    static boolean isLarge(byte[] frame) {
        return frame.length > FRAGMENT_SIZE;
    }

    private OfferResult offer(
            byte[] frame, @Nullable PendingCall call, long limit, boolean directly, boolean behindLarge) {
        synchronized (queue) {
            if (closed || !acceptsCalls && call != null && !call.isOutcomeQuery()) {
                return OfferResult.CLOSED;
            }
            if (queuedBytes > 0 && queuedBytes + frame.length > limit) {
                return OfferResult.FULL;
            }
            (behindLarge ? large : queue).add(new QueuedFrame(frame, call));
            queuedBytes += frame.length;
            memory.forceReserve(frame.length);
            if (busy) {
                return OfferResult.ACCEPTED;
            }
            busy = true;
            flushed = new CompletableFuture<>();
        }
        boolean direct = directly && !Thread.currentThread().isInterrupted();
        // One message and no more: what came meanwhile may be larger than what this thread may write.
        if (!direct || sendNext() && !stopIfEmpty()) {
            scheduleWriter();
        }
        return OfferResult.ACCEPTED;
    }

    private void scheduleWriter() {
        try {
            writer.execute(this::sendAll);
        } catch (RejectedExecutionException e) {
            onFailure.accept(e);
        }
    }

    /** From now on nothing is handed to the socket any more. */
    void close() {
        CompletableFuture<Void> waiting;
        synchronized (queue) {
            closed = true;
            queue.forEach(item -> memory.release(item.frame().length));
            large.forEach(item -> memory.release(item.frame().length));
            queue.clear();
            large.clear();
            queuedBytes = 0;
            waiting = flushed;
        }
        waiting.complete(null);
    }

    /** Completes when the box is empty or closed. */
    CompletableFuture<Void> flushed() {
        synchronized (queue) {
            return flushed;
        }
    }

    /** Sends message after message until there is none or one is under way; then its end goes on with the next. */
    private void sendAll() {
        boolean more = true;
        while (more) {
            more = sendNext();
        }
    }

    /** Whether a message has been sent, and not only begun. */
    private boolean sendNext() {
        ByteBuffer message = nextMessage();
        if (message == null) {
            return false;
        }
        SendCallback sent = new SendCallback();
        wire.send(message, sent);
        return sent.onSendReturned();
    }

    /** Gives the right to write back, if nothing waits. */
    private boolean stopIfEmpty() {
        CompletableFuture<Void> done;
        synchronized (queue) {
            if (!queue.isEmpty() || !large.isEmpty()) {
                return false;
            }
            busy = false;
            done = flushed;
        }
        done.complete(null);
        return true;
    }

    private @Nullable ByteBuffer nextMessage() {
        List<ByteBuffer> frames = new ArrayList<>();
        int length = 0;
        CompletableFuture<Void> done = null;
        synchronized (queue) {
            int room = large.isEmpty() ? MAX_BATCH : MAX_BATCH / 2;
            for (QueuedFrame item = queue.peek(); item != null; item = queue.peek()) {
                if (length > 0 && length + item.frame().length > room) {
                    break;
                }
                queue.remove();
                queuedBytes -= item.frame().length;
                memory.release(item.frame().length);
                if (markSentIfWanted(item)) {
                    frames.add(ByteBuffer.wrap(item.frame()));
                    length += item.frame().length;
                }
            }
            length += addFragment(frames);
            if (frames.isEmpty()) {
                busy = false;
                done = flushed;
            }
        }
        if (done != null) {
            done.complete(null);
            return null;
        }
        ByteBuffer message = ByteBuffer.allocate(length + cipher.overhead());
        frames.forEach(message::put);
        cipher.encrypt(message.array());
        return message.clear();
    }

    /** Whether anybody still waits for its call, if it is one, which the socket then may have taken. */
    private static boolean markSentIfWanted(QueuedFrame item) {
        PendingCall call = item.call();
        if (call != null) {
            if (call.outcome().isDone()) {
                return false;
            }
            call.markWritten();
        }
        return true;
    }

    /**
     * Adds what goes out next of the large frames. What has begun is brought to its end.
     *
     * @return its bytes, 0 when there is none
     */
    private int addFragment(List<ByteBuffer> frames) {
        for (QueuedFrame item = large.peek(); item != null; item = large.peek()) {
            byte[] frame = item.frame();
            if (largeFrameOffset > 0 || markSentIfWanted(item)) {
                int length = Math.min(FRAGMENT_SIZE, frame.length - largeFrameOffset);
                boolean last = largeFrameOffset + length == frame.length;
                boolean whole = frame.length <= FRAGMENT_SIZE;
                if (!whole) {
                    frames.add(FrameCodec.fragmentHeader(length, last));
                }
                frames.add(ByteBuffer.wrap(frame, largeFrameOffset, length));
                largeFrameOffset = last ? 0 : largeFrameOffset + length;
                queuedBytes -= length;
                if (last) {
                    large.remove();
                    memory.release(frame.length);
                }
                return whole ? length : FrameCodec.FRAGMENT_HEADER_LENGTH + length;
            }
            large.remove();
            queuedBytes -= frame.length;
            memory.release(frame.length);
        }
        return 0;
    }

    /**
     * The end of one message. Where the container tells of it from within {@code send}, the loop goes on instead of a
     * recursion; a thread compares the field with itself only, so it needs no synchronisation.
     */
    private final class SendCallback implements Consumer<@Nullable Throwable> {

        private @Nullable Thread sender = Thread.currentThread();
        private boolean completedInline;

        @Override
        public void accept(@Nullable Throwable problem) {
            if (problem != null) {
                onFailure.accept(problem);
            } else if (Thread.currentThread() == sender) {
                completedInline = true;
            } else {
                sendAll();
            }
        }

        boolean onSendReturned() {
            sender = null;
            return completedInline;
        }
    }
}

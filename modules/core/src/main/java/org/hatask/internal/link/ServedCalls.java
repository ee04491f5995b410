package org.hatask.internal.link;

import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.jspecify.annotations.Nullable;

/**
 * The calls of other processes by their correlation ids: what is under way, what became of the last ones, and which were
 * asked for before they arrived. So a caller whose connection broke can ask over another one. Its lock guards everything;
 * what is called from within only puts into maps.
 *
 * <p>Whatever is asked is answered truly:
 *
 * <ul>
 *   <li>An answer that is remembered is given again, and who waits for one is told when it is there.
 *   <li>"Not received" is a promise that the call will not be started either: should it still arrive over the old link, it is
 *       refused. Once such an entry is forgotten, all ids of that process up to it are refused.
 *   <li>It is said only where nothing can have been forgotten: a process counts its ids upwards, and of every process the
 *       highest id that was forgotten is kept. Up to that the answer is "unknown".
 * </ul>
 */
final class ServedCalls {

    /** Most answers that are remembered. */
    static final int MAX_RESPONSES = 8192;

    /** Most bytes of them all. */
    static final long MAX_BYTES = 16L * 1024 * 1024;

    /** A larger answer is not kept, only that there was one. */
    static final int MAX_RESPONSE_SIZE = 64 * 1024;

    /** Most calls that were asked for and had not come. */
    static final int MAX_DENIED = 4096;

    /** How long any of it is remembered: callers notice a broken link after seconds, and ask at once. */
    static final Duration MAX_AGE = Duration.ofSeconds(60);

    /** Processes of which is known what was forgotten; beyond, "not received" is not said to others any more. */
    static final int MAX_CALLERS = 10_000;

    private final Map<CallKey, RunningCall> running = new HashMap<>();
    private final Map<CallKey, CachedResponse> responses = new LinkedHashMap<>();
    private final Map<CallKey, Long> denied = new LinkedHashMap<>();
    private final LinkedHashMap<Handshake.PeerId, EvictionWatermarks> watermarks = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;
    private boolean callerEvicted;

    private record CallKey(Handshake.PeerId caller, long id) {}

    private static final class RunningCall {

        private final Frame.Call call;
        private Link responseLink;

        RunningCall(Frame.Call call, Link waiting) {
            this.call = call;
            this.responseLink = waiting;
        }
    }

    /**
     * @param frame the encoded answer
     */
    private record CachedResponse(byte[] frame, long sinceNanos) {}

    /** Highest ids of a process about which something was known. */
    private static final class EvictionWatermarks {
        private long highestId;
        private long highestDeniedId;
    }

    /** What to do with a call that has arrived. */
    enum RegistrationResult {
        /** Execute it, and say how it ended. */
        NEW,
        /** Its caller was told that it is not executed. */
        DENIED,
        /** Its id was used before, against the protocol. */
        DUPLICATE
    }

    /**
     * A call has arrived.
     *
     * @param over where its answer goes
     */
    synchronized RegistrationResult register(Handshake.PeerId caller, Frame.Call call, Link over) {
        CallKey key = new CallKey(caller, call.correlationId());
        if (denied.containsKey(key) || key.id() <= watermarksFor(caller).highestDeniedId) {
            return RegistrationResult.DENIED;
        }
        if (running.containsKey(key) || responses.containsKey(key)) {
            return RegistrationResult.DUPLICATE;
        }
        running.put(key, new RunningCall(call, over));
        return RegistrationResult.NEW;
    }

    /**
     * A call has ended, for which {@link #register} said {@link RegistrationResult#NEW}.
     *
     * @param frame the encoded answer
     * @return where to send it
     */
    synchronized Link complete(Handshake.PeerId caller, long id, byte[] frame, long now) {
        CallKey key = new CallKey(caller, id);
        RunningCall ended = running.remove(key);
        if (ended == null) {
            throw new IllegalStateException("call " + id + " of " + caller.nodeId() + " has ended before");
        }
        CachedResponse kept =
                new CachedResponse(frame.length <= MAX_RESPONSE_SIZE ? frame : tooLargeToCache(id, frame.length), now);
        responses.put(key, kept);
        bytes += kept.frame().length;
        evictResponses(now);
        return ended.responseLink;
    }

    /**
     * A caller asks over another link.
     *
     * @param over where it waits
     * @return what to answer; null when the call is under way and its answer will be sent there
     */
    synchronized byte @Nullable [] queryOutcome(Handshake.PeerId caller, long id, Link over, long now) {
        CallKey key = new CallKey(caller, id);
        RunningCall current = running.get(key);
        if (current != null) {
            current.responseLink.detachCall(current.call);
            current.responseLink = over;
            over.attachCall(current.call);
            return null;
        }
        CachedResponse kept = responses.get(key);
        if (kept != null) {
            return kept.frame();
        }
        if (!denied.containsKey(key)) {
            if (id <= watermarksFor(caller).highestId) {
                return unknown(id, "the node does not remember it any more");
            }
            denied.put(key, now);
            evictDenied(now);
        }
        return notReceived(id);
    }

    /** Who has calls under way. */
    synchronized Set<Handshake.PeerId> callers() {
        return running.keySet().stream().map(CallKey::caller).collect(Collectors.toSet());
    }

    /** The calls of a process that are under way. */
    synchronized List<Frame.Call> runningCalls(Handshake.PeerId caller) {
        return running.entrySet().stream()
                .filter(entry -> entry.getKey().caller().equals(caller))
                .map(entry -> entry.getValue().call)
                .toList();
    }

    /** Forgets what is too old. */
    synchronized void expire(long now) {
        evictResponses(now);
        evictDenied(now);
    }

    private void evictResponses(long now) {
        for (Iterator<Map.Entry<CallKey, CachedResponse>> eldest =
                        responses.entrySet().iterator();
                eldest.hasNext(); ) {
            Map.Entry<CallKey, CachedResponse> entry = eldest.next();
            if (responses.size() <= MAX_RESPONSES
                    && bytes <= MAX_BYTES
                    && now - entry.getValue().sinceNanos() <= MAX_AGE.toNanos()) {
                return;
            }
            eldest.remove();
            bytes -= entry.getValue().frame().length;
            EvictionWatermarks of = watermarksFor(entry.getKey().caller());
            of.highestId = Math.max(of.highestId, entry.getKey().id());
        }
    }

    private void evictDenied(long now) {
        for (Iterator<Map.Entry<CallKey, Long>> eldest = denied.entrySet().iterator(); eldest.hasNext(); ) {
            Map.Entry<CallKey, Long> entry = eldest.next();
            if (denied.size() <= MAX_DENIED && now - entry.getValue() <= MAX_AGE.toNanos()) {
                return;
            }
            eldest.remove();
            EvictionWatermarks of = watermarksFor(entry.getKey().caller());
            of.highestId = Math.max(of.highestId, entry.getKey().id());
            of.highestDeniedId = Math.max(of.highestDeniedId, entry.getKey().id());
        }
    }

    private EvictionWatermarks watermarksFor(Handshake.PeerId caller) {
        EvictionWatermarks known = watermarks.get(caller);
        if (known == null) {
            known = new EvictionWatermarks();
            known.highestId = callerEvicted ? Long.MAX_VALUE : 0;
            watermarks.put(caller, known);
            if (watermarks.size() > MAX_CALLERS) {
                Iterator<Handshake.PeerId> longestSilent = watermarks.keySet().iterator();
                longestSilent.next();
                longestSilent.remove();
                callerEvicted = true;
            }
        }
        return known;
    }

    static byte[] notReceived(long id) {
        return FrameCodec.encode(new Frame.Refused(
                id, Refusal.NOT_RECEIVED, 0, "the node had not received it when it was asked, and does not start it"));
    }

    private static byte[] tooLargeToCache(long id, int length) {
        return unknown(id, "it has ended, but its answer of " + length + " bytes was too large to be kept");
    }

    private static byte[] unknown(long id, String why) {
        return FrameCodec.encode(new Frame.Unknown(id, Outcome.Unknown.Cause.LOST, why));
    }
}

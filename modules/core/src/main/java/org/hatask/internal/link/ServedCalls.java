package org.hatask.internal.link;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;
import org.hatask.internal.link.protocol.Handshake;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the running and recently finished calls that other nodes have sent to this node, by the id that the caller has
 * chosen, so that a caller whose connection broke can query the outcome over another link. The monitor of this object
 * guards all state. The only callbacks under the monitor are map updates in {@link Link}.
 *
 * <p>Memory is limited, so old entries are evicted. The response to a query is still always correct:
 *
 * <ul>
 *   <li>A cached response is sent again. If the call is still running, its response is redirected to the link of the
 *       query.
 *   <li>"Not received" guarantees that the call will never start. The id is recorded as denied, and the call is refused
 *       if it still arrives over the old link. After a denied id is evicted, all of that caller's ids up to the evicted
 *       id are refused.
 *   <li>"Not received" is sent only if the call cannot have been evicted. Each caller's ids increase, and the highest
 *       evicted id is kept per caller as a <em>watermark</em>. For ids up to the watermark, the response is "unknown".
 * </ul>
 */
final class ServedCalls {

    /** The maximum number of cached responses. */
    static final int MAX_RESPONSES = 8192;

    /** The maximum total size of the cached responses. */
    static final long MAX_BYTES = 16L * 1024 * 1024;

    /** The maximum size of one cached response. A larger response is cached as "unknown". */
    static final int MAX_RESPONSE_SIZE = 64 * 1024;

    /** The maximum number of denied ids, which are the ids of calls that were queried before they arrived. */
    static final int MAX_DENIED = 4096;

    /** How long responses and denied ids are kept. Callers detect a broken link within seconds and query immediately. */
    static final Duration MAX_AGE = Duration.ofSeconds(60);

    /** The maximum number of callers with watermarks. Once a caller is evicted, new callers get "unknown" instead of "not received". */
    static final int MAX_CALLERS = 10_000;

    private final Map<CallKey, RunningCall> runningCalls = new HashMap<>();
    private final Map<CallKey, CachedResponse> responses = new LinkedHashMap<>();
    private final Map<CallKey, Long> deniedCalls = new LinkedHashMap<>();
    private final LinkedHashMap<Handshake.PeerId, EvictionWatermarks> watermarks = new LinkedHashMap<>(16, 0.75f, true);
    private long cachedBytes;
    private boolean callerEvicted;

    private record CallKey(Handshake.PeerId caller, long id) {}

    private record RunningCall(Frame.Call call, Link responseLink) {}

    /** An encoded response and the time at which the response was cached. */
    private record CachedResponse(byte[] frame, long sinceNanos) {}

    /** The highest evicted id of one caller, and the highest evicted id that was denied. */
    private static final class EvictionWatermarks {
        private long highestId;
        private long highestDeniedId;
    }

    /** The decision about a call that has arrived. */
    enum RegistrationResult {
        /** The call must be executed and then passed to {@link ServedCalls#complete}. */
        NEW,
        /** The call must be refused, because the caller has already received "not received". */
        DENIED,
        /** The id was used before, which violates the protocol. */
        DUPLICATE
    }

    /** Registers a call that has arrived over the given link. */
    synchronized RegistrationResult register(Handshake.PeerId caller, Frame.Call call, Link link) {
        CallKey key = new CallKey(caller, call.correlationId());
        if (deniedCalls.containsKey(key) || key.id() <= watermarksFor(caller).highestDeniedId) {
            return RegistrationResult.DENIED;
        }
        if (runningCalls.containsKey(key) || responses.containsKey(key)) {
            return RegistrationResult.DUPLICATE;
        }
        runningCalls.put(key, new RunningCall(call, link));
        return RegistrationResult.NEW;
    }

    /**
     * Caches the response to a call for which {@link #register} returned {@link RegistrationResult#NEW}.
     *
     * @param frame the encoded response
     * @return the link over which the response must be sent
     */
    synchronized Link complete(Handshake.PeerId caller, long id, byte[] frame, long now) {
        CallKey key = new CallKey(caller, id);
        RunningCall finished = runningCalls.remove(key);
        if (finished == null) {
            throw new IllegalStateException("Call " + id + " of node " + caller.nodeId() + " is already completed");
        }
        CachedResponse cached =
                new CachedResponse(frame.length <= MAX_RESPONSE_SIZE ? frame : tooLargeToCache(id, frame.length), now);
        responses.put(key, cached);
        cachedBytes += cached.frame().length;
        evictResponses(now);
        return finished.responseLink();
    }

    /**
     * Handles an outcome query.
     *
     * @param link the link over which the query arrived
     * @return the encoded response, or null if the call is still running; the response is then sent over {@code link} later
     */
    synchronized byte @Nullable [] queryOutcome(Handshake.PeerId caller, long id, Link link, long now) {
        CallKey key = new CallKey(caller, id);
        RunningCall runningCall = runningCalls.get(key);
        if (runningCall != null) {
            runningCall.responseLink().detachCall(runningCall.call());
            runningCalls.put(key, new RunningCall(runningCall.call(), link));
            link.attachCall(runningCall.call());
            return null;
        }
        CachedResponse cached = responses.get(key);
        if (cached != null) {
            return cached.frame();
        }
        if (!deniedCalls.containsKey(key)) {
            if (id <= watermarksFor(caller).highestId) {
                return unknown(id, "the node no longer has a record of the call");
            }
            deniedCalls.put(key, now);
            evictDenied(now);
        }
        return notReceived(id);
    }

    /** Returns the peers that have running calls. */
    synchronized Set<Handshake.PeerId> callers() {
        return runningCalls.keySet().stream().map(CallKey::caller).collect(Collectors.toSet());
    }

    /** Returns the running calls of a peer. */
    synchronized List<Frame.Call> runningCalls(Handshake.PeerId caller) {
        return runningCalls.entrySet().stream()
                .filter(entry -> entry.getKey().caller().equals(caller))
                .map(entry -> entry.getValue().call())
                .toList();
    }

    /** Evicts the entries that are older than {@link #MAX_AGE}. */
    synchronized void expire(long now) {
        evictResponses(now);
        evictDenied(now);
    }

    private void evictResponses(long now) {
        for (var eldest = responses.entrySet().iterator(); eldest.hasNext(); ) {
            Map.Entry<CallKey, CachedResponse> entry = eldest.next();
            if (responses.size() <= MAX_RESPONSES
                    && cachedBytes <= MAX_BYTES
                    && now - entry.getValue().sinceNanos() <= MAX_AGE.toNanos()) {
                return;
            }
            eldest.remove();
            cachedBytes -= entry.getValue().frame().length;
            EvictionWatermarks marks = watermarksFor(entry.getKey().caller());
            marks.highestId = Math.max(marks.highestId, entry.getKey().id());
        }
    }

    private void evictDenied(long now) {
        for (var eldest = deniedCalls.entrySet().iterator(); eldest.hasNext(); ) {
            Map.Entry<CallKey, Long> entry = eldest.next();
            if (deniedCalls.size() <= MAX_DENIED && now - entry.getValue() <= MAX_AGE.toNanos()) {
                return;
            }
            eldest.remove();
            CallKey key = entry.getKey();
            EvictionWatermarks marks = watermarksFor(key.caller());
            marks.highestId = Math.max(marks.highestId, key.id());
            marks.highestDeniedId = Math.max(marks.highestDeniedId, key.id());
        }
    }

    private EvictionWatermarks watermarksFor(Handshake.PeerId caller) {
        EvictionWatermarks callerWatermarks = watermarks.get(caller);
        if (callerWatermarks == null) {
            callerWatermarks = new EvictionWatermarks();
            // This caller may be one whose watermarks were evicted, so any of its calls may have run.
            callerWatermarks.highestId = callerEvicted ? Long.MAX_VALUE : 0;
            watermarks.put(caller, callerWatermarks);
            if (watermarks.size() > MAX_CALLERS) {
                watermarks.remove(watermarks.keySet().iterator().next()); // The least recently used caller.
                callerEvicted = true;
            }
        }
        return callerWatermarks;
    }

    static byte[] notReceived(long id) {
        return FrameCodec.encode(new Frame.Refused(
                id,
                Refusal.NOT_RECEIVED,
                0,
                "the node had not received the call when the outcome was queried, and will not start the call"));
    }

    private static byte[] tooLargeToCache(long id, int length) {
        return unknown(
                id, "the call has finished, but its response of " + length + " bytes was too large to be cached");
    }

    private static byte[] unknown(long id, String reason) {
        return FrameCodec.encode(new Frame.Unknown(id, Outcome.Unknown.Cause.LOST, reason));
    }
}

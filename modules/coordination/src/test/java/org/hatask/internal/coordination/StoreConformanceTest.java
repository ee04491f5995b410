package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CandidateQueue;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.CoordinationStore.LocalCopy;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the contract that the coordination logic requires of every {@link CoordinationStore}. */
@Timeout(120)
public abstract class StoreConformanceTest {

    private final List<CoordinationStore> stores = new ArrayList<>();

    /** The session timeout of stores that are created afterwards. Long, unless a test waits for an expiry. */
    protected Duration sessionTimeout = Duration.ofSeconds(12);

    /** Creates and starts the store of another node in the same cluster. The cluster is empty at the start of a test. */
    protected abstract CoordinationStore newStore(String nodeId) throws Exception;

    /** Closes the store, as a graceful shutdown does. */
    protected abstract void close(CoordinationStore store);

    /** Expires the store's session. */
    protected abstract void endSession(CoordinationStore store) throws Exception;

    @AfterEach
    protected final void closeAll() {
        List.copyOf(stores).forEach(this::stop);
    }

    protected final CoordinationStore connect(String nodeId) throws Exception {
        CoordinationStore store = newStore(nodeId);
        stores.add(store);
        // On a busy machine the first session may expire before the first request.
        await().until(() -> {
            StoreSession session = store.session();
            return session != null
                    && session.createMissing(store.paths().persistent())
                            .get(60, TimeUnit.SECONDS)
                            .isDone();
        });
        return store;
    }

    protected final void stop(CoordinationStore store) {
        if (stores.remove(store)) {
            close(store);
        }
    }

    protected static StoreSession session(CoordinationStore store) {
        return Objects.requireNonNull(store.session());
    }

    protected static StoreResponse write(CoordinationStore store, StoreWrite... writes) throws Exception {
        return session(store).write(List.of(writes)).get(60, TimeUnit.SECONDS);
    }

    protected static StoreRecord read(CoordinationStore store, String path) throws Exception {
        return session(store).read(List.of(path)).get(60, TimeUnit.SECONDS).recordAt(0);
    }

    protected static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void writesAreAtomicAndTheFirstFailureIsReported() throws Exception {
        CoordinationStore a = connect("a");
        String one = a.paths().members() + "/one";
        String two = a.paths().members() + "/two";
        assertThat(write(a, StoreWrite.create(one, text("ü1")), StoreWrite.createEphemeral(two, text("")))
                        .isDone())
                .isTrue();

        for (StoreResponse refused : List.of(
                write(a, StoreWrite.set(one, text("x"), 0), StoreWrite.check(two, 7)),
                write(a, StoreWrite.set(one, text("x"), 0), StoreWrite.exists(two + "/none")),
                write(a, StoreWrite.set(one, text("x"), 0), StoreWrite.create(two, text(""))))) {
            assertThat(refused.failedIndex()).isEqualTo(1);
            assertThat(refused.result()).isIn(ResultCode.VERSION_CONFLICT, ResultCode.MISSING, ResultCode.EXISTS);
        }

        StoreRecord kept = read(a, one);
        assertThat(kept.value()).isEqualTo(text("ü1"));
        assertThat(kept.version()).isZero();
        assertThat(kept.owner()).isZero();
        assertThat(read(a, two).owner()).isEqualTo(session(a).id());
        assertThat(write(
                                a,
                                StoreWrite.set(one, text("2"), 0),
                                StoreWrite.set(one, text("3"), 1),
                                StoreWrite.delete(two, 0))
                        .isDone())
                .isTrue();
        assertThat(read(a, one).version()).isEqualTo(2);
        assertThat(read(a, one).revision()).isNotEqualTo(kept.revision());
        assertThat(read(a, two)).isNull();
    }

    @Test
    void onlyOneWriteToTheSameVersionSucceeds() throws Exception {
        List<CoordinationStore> all = List.of(connect("a"), connect("b"), connect("c"));
        String path = all.get(0).paths().epoch();
        int each = 15;

        List<CompletableFuture<Void>> writers = all.stream()
                .map(store -> CompletableFuture.runAsync(() -> {
                    int done = 0;
                    while (done < each) {
                        StoreSession session = session(store);
                        StoreRecord seen = session.read(List.of(path)).join().recordAt(0);
                        StoreResponse response = session.write(
                                        List.of(StoreWrite.set(path, text("same"), seen.version())))
                                .join();
                        assertThat(response.result()).isIn(ResultCode.DONE, ResultCode.VERSION_CONFLICT);
                        done += response.isDone() ? 1 : 0;
                    }
                }))
                .toList();

        CompletableFuture.allOf(writers.toArray(CompletableFuture[]::new)).get(100, TimeUnit.SECONDS);
        assertThat(read(all.get(0), path).version()).isEqualTo(3 * each);
    }

    @Test
    void ephemeralRecordsEndWithTheSessionAndWatchersAreNotified() throws Exception {
        CoordinationStore a = connect("a");
        CoordinationStore b = connect("b");
        String members = a.paths().members();
        AtomicInteger filled = new AtomicInteger();
        LocalCopy copy = b.localCopy(members, true, filled::incrementAndGet, () -> {});
        b.loop().execute(copy::start);
        await().until(() -> filled.get() == 1);

        for (boolean inOrder : List.of(false, true)) {
            String own = members + "/own-" + inOrder;
            assertThat(write(a, StoreWrite.createEphemeral(own, text("x"))).isDone())
                    .isTrue();
            await().until(() -> onLoop(b, copy::all).size() == 1);
            CompletableFuture<Void> ended = new CompletableFuture<>();
            CompletableFuture<Void> childrenChanged = new CompletableFuture<>();
            session(b).watchDeletion(own, () -> ended.complete(null));
            assertThat(session(b)
                            .listChildren(members, () -> childrenChanged.complete(null))
                            .get(60, TimeUnit.SECONDS))
                    .containsExactly("own-" + inOrder);
            long former = session(a).id();

            if (inOrder) {
                stop(a);
            } else {
                endSession(a);
            }

            ended.get(60, TimeUnit.SECONDS);
            childrenChanged.get(60, TimeUnit.SECONDS);
            await().until(() -> onLoop(b, copy::all).isEmpty());
            assertThat(read(b, own)).isNull();
            if (!inOrder) {
                await().until(a::session, next -> next != null && next.id() != former);
            }
        }
    }

    @Test
    void aLostSessionIsReportedAndItsRequestsAreNotExecuted() throws Exception {
        CoordinationStore a = connect("a");
        StoreSession former = session(a);
        CompletableFuture<Void> lost = new CompletableFuture<>();
        a.addListener(new CoordinationStore.SessionListener() {
            @Override
            public void onSessionLost() {
                lost.complete(null);
            }
        });

        endSession(a);

        lost.get(60, TimeUnit.SECONDS);
        assertThat(former.hasValidLease()).isFalse();
        StoreResponse response = former.write(
                        List.of(StoreWrite.create(a.paths().members() + "/late", text(""))))
                .get(60, TimeUnit.SECONDS);
        assertThat(response.result()).isIn(ResultCode.SESSION_ENDED, ResultCode.UNKNOWN);
        await().until(() -> a.session() != null);
        assertThat(read(a, a.paths().members() + "/late")).isNull();
    }

    @Test
    void aRenewedLeaseStaysValidAndIsShorterThanTheSessionTimeout() throws Exception {
        sessionTimeout = Duration.ofSeconds(2);
        CoordinationStore a = connect("a");
        await().during(a.sessionTimeout().multipliedBy(2)).until(() -> {
            StoreSession session = a.session();
            if (session == null) {
                return false;
            }
            session.write(List.of(StoreWrite.exists(a.paths().root()))).get(60, TimeUnit.SECONDS);
            assertThat(session.leaseRemaining()).isLessThan(session.timeout());
            return session.hasValidLease();
        });
    }

    @Test
    void severalSessionsCanCreateTheSameMissingRecords() throws Exception {
        CoordinationStore a = connect("a");
        CoordinationStore b = connect("b");
        String top = a.paths().members() + "/top";
        List<String> wanted = List.of(top, top + "/below");
        CompletableFuture<StoreResponse> one = session(a).createMissing(wanted);
        CompletableFuture<StoreResponse> other = session(b).createMissing(wanted);
        assertThat(one.get(60, TimeUnit.SECONDS).isDone()).isTrue();
        assertThat(other.get(60, TimeUnit.SECONDS).isDone()).isTrue();
        assertThat(session(a).listChildren(top, null).get(60, TimeUnit.SECONDS)).containsExactly("below");
        assertThat(session(a).listChildren(top + "/none", null).get(60, TimeUnit.SECONDS))
                .isNull();
        assertThat(write(a, StoreWrite.create(top + "/none/below", text(""))).result())
                .isEqualTo(ResultCode.MISSING);
    }

    @Test
    void theOldestCandidateIsFirstInTheQueue() throws Exception {
        List<CoordinationStore> all = List.of(connect("a"), connect("b"), connect("c"));
        List<CandidateQueue> queues = new ArrayList<>();
        for (CoordinationStore store : all) {
            CandidateQueue queue = onLoop(store, () -> store.queue(state(), () -> {}));
            store.loop().execute(queue::enter);
            await().until(() -> onLoop(store, () -> queue.path() != null));
            queues.add(queue);
        }
        await().until(() -> first(all, queues).equals(List.of(0)));

        all.get(0).loop().execute(queues.get(0)::enter);
        await().until(() -> first(all, queues).equals(List.of(1)));
        all.get(1).loop().execute(queues.get(1)::leave);
        await().until(() -> first(all, queues).equals(List.of(2)));
        stop(all.get(2));
        await().until(() -> first(all.subList(0, 2), queues).equals(List.of(0)));
    }

    private static List<Integer> first(List<CoordinationStore> stores, List<CandidateQueue> queues) throws Exception {
        List<Integer> first = new ArrayList<>();
        for (int i = 0; i < stores.size(); i++) {
            if (onLoop(stores.get(i), queues.get(i)::isFirst)) {
                first.add(i);
            }
        }
        return first;
    }

    protected static <T> T onLoop(CoordinationStore store, Supplier<T> action) throws Exception {
        return CompletableFuture.supplyAsync(action, store.loop()).get(60, TimeUnit.SECONDS);
    }

    private static ClusterState state() {
        String id = "n" + System.nanoTime();
        Node node = aNode(id, "x" + id).startedAt(Instant.now()).build();
        return new ClusterState(node, Runnable::run);
    }
}

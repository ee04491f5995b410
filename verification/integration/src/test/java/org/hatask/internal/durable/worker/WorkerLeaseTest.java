package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.spy;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.internal.durable.FlakyStore.NetworkState;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.model.WorkerStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the lease with a clock that only the test advances. */
@Timeout(60)
class WorkerLeaseTest {

    private static final Duration LENGTH = Duration.ofSeconds(1);

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final AtomicLong nanos = new AtomicLong();
    private final InstantSource time = () -> Instant.EPOCH.plusNanos(nanos.get());
    private final DurableStore store = stores.openWithClock(time);
    private final FlakyStore flaky = new FlakyStore(store);
    private final AtomicInteger told = new AtomicInteger();
    private final TaskStoreMonitor watch = new TaskStoreMonitor(time.withZone(ZoneOffset.UTC));
    private final WorkerLease lease = new WorkerLease(
            flaky.store(), watch, aNode("n1", "abc").build(), LENGTH, nanos::get, told::incrementAndGet);
    private final BackgroundJobs jobs =
            new BackgroundJobs(new WorkerSettings(LENGTH, 1, LENGTH, LENGTH), watch, /* isClient= */ false);

    @BeforeEach
    void register() {
        lease.renew();
    }

    @AfterEach
    void end() {
        jobs.executor(JobThread.LEASE).shutdownNow();
        lease.release();
    }

    private void renewForOneLength() {
        for (int i = 0; i < 5; i++) {
            nanos.addAndGet(LENGTH.toNanos() / 5);
            lease.renew();
        }
    }

    @Test
    void nodeRegistersAndRenews() {
        assertThat(lease.worker()).isEqualTo("abc.1");
        assertThat(store.workers().ids()).containsExactly("abc.1");
        assertThat(lease.isStable()).isFalse();

        renewForOneLength();

        assertThat(lease.isStable()).isTrue();
        assertThat(lease.worker()).isEqualTo("abc.1");
        assertThat(told).hasPositiveValue();
    }

    @Test
    void theRenewalThreadContinuesAfterAFailure() {
        nanos.set(LENGTH.toNanos());
        flaky.set(NetworkState.DISCONNECTED);
        lease.start(jobs);
        await().until(() -> watch.outage() != null);

        flaky.set(NetworkState.CONNECTED);

        await().until(lease::isHeld);
    }

    /** The lease ends one third earlier on the node, so that interrupted tasks have time to stop. */
    @Test
    void leaseEndsOnTheNodeBeforeItEndsInTheStore() {
        nanos.set(LENGTH.toNanos() * 66 / 100);
        assertThat(lease.isHeld()).isTrue();
        nanos.set(LENGTH.toNanos() * 67 / 100);
        assertThat(lease.isHeld()).isFalse();

        nanos.set(LENGTH.toNanos() - 1_000_000);
        store.workers().expire(store.now().plusSeconds(60));
        assertThat(store.workers().ids()).containsExactly("abc.1");
        nanos.set(LENGTH.toNanos());
        store.workers().expire(store.now().plusSeconds(60));
        assertThat(store.workers().ids()).isEmpty();
    }

    @Test
    void leaseThatWasNotRemovedContinuesButIsNotStableForAWhile() {
        renewForOneLength();
        flaky.set(NetworkState.DISCONNECTED);
        renewForOneLength();
        assertThat(lease.isHeld()).isFalse();
        assertThat(watch.outage())
                .isNotNull()
                .extracting(TaskStoreOutage::problem)
                .isEqualTo("does not respond: cut off");

        flaky.set(NetworkState.CONNECTED);
        lease.renew();

        assertThat(lease.worker()).isEqualTo("abc.1");
        assertThat(lease.isStable()).isFalse();
        assertThat(watch.outage()).isNull();
    }

    /** The renewals of other nodes may have been equally slow. */
    @Test
    void leaseWhoseRenewalTookLongIsNotSteadyForAWhile() {
        renewForOneLength();
        nanos.addAndGet(LENGTH.toNanos() / 5);
        WorkerStore workers = spy(store.workers());
        doReturn(workers).when(store).workers();
        doAnswer(call -> {
                    nanos.addAndGet(LENGTH.toNanos() / 2);
                    return call.callRealMethod();
                })
                .when(workers)
                .renew("abc.1", LENGTH, 5);

        lease.renew();

        assertThat(lease.isHeld()).isTrue();
        assertThat(lease.isStable()).isFalse();
    }

    @Test
    void nodeWhoseLeaseWasEndedRegistersWithANewWorkerId() {
        int before = told.get();
        store.workers().release("abc.1");

        lease.renew();

        assertThat(lease.worker()).isEqualTo("abc.2");
        assertThat(lease.isHeldBy("abc.1")).isFalse();
        assertThat(store.workers().ids()).containsExactly("abc.2");
        assertThat(told).hasValueGreaterThan(before);
    }

    @Test
    void aWorkerWhoseRowHasVanishedKeepsItsIdAndReportsTheLossForAnHour() {
        renewForOneLength();
        stores.jdbc().update("DELETE FROM ha_worker");

        lease.renew();

        assertThat(store.workers().ids()).containsExactly("abc.1");
        assertThat(lease.isStable()).isFalse();
        assertThat(watch.wentBackAt()).isEqualTo(time.instant());
        nanos.addAndGet(Duration.ofHours(1).toNanos());
        assertThat(watch.wentBackAt()).isNull();
    }

    @Test
    void pausedProcessDetectsItsExpiredLeaseAtTheFirstCheck() {
        nanos.set(LENGTH.toNanos());

        assertThat(lease.isHeld()).isFalse();
        assertThat(lease.worker()).isNull();
    }

    @Test
    void pausedProcessDetectsTheEndOfItsWorkerAtTheFirstTick() {
        nanos.set(LENGTH.toNanos());
        store.workers().expire(store.now().plusSeconds(60));

        lease.tick();

        assertThat(lease.hasEnded("abc.1")).isTrue();
    }

    @Test
    void lostResponseToARegistrationDoesNotPreventTheNextRegistration() {
        store.workers().release("abc.1");
        flaky.set(NetworkState.RESPONSES_LOST, "register"::equals);
        renewForOneLength();
        assertThat(lease.isHeld()).isFalse();
        assertThat(store.workers().ids()).hasSizeGreaterThan(1);

        flaky.set(NetworkState.CONNECTED);
        lease.renew();

        assertThat(lease.isHeld()).isTrue();
        assertThat(store.workers().ids()).contains(lease.worker());
    }

    @Test
    void releaseEndsTheRegistration() {
        lease.release();

        assertThat(lease.isHeld()).isFalse();
        assertThat(store.workers().ids()).isEmpty();
    }

    @Test
    void aFailedRenewalIsRepeatedBeforeTheNextRegularOne() {
        flaky.set(NetworkState.DISCONNECTED);
        for (int tick = 1; tick <= 19; tick++) {
            nanos.addAndGet(LENGTH.toNanos() / 30);
            lease.tick();
        }
        flaky.set(NetworkState.CONNECTED);

        lease.tick();
        nanos.addAndGet(LENGTH.toNanos() / 5);

        assertThat(lease.isHeld()).isTrue();
    }
}

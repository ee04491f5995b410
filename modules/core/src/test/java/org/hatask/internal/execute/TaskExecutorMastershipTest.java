package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Partition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the {@link TaskExecutor} runs a {@code MASTER} task only during the mastership of its epoch. */
class TaskExecutorMastershipTest extends TaskExecutorFixture {

    /**
     * The lease may expire without a notification, or the notification may arrive while deserialization ignores
     * interrupts.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTaskOfTheMasterIsNotStartedWhenTheMastershipEndsWhileItsArgumentsAreRead(boolean told) throws Exception {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CountDownLatch reading = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        CompletableFuture<Outcome> outcome = RemoteCalls.submit(executor, attempt("master", LONG, 4), () -> {
            reading.countDown();
            while (goOn.getCount() > 0) {
                LockSupport.parkNanos(1_000_000);
            }
            return new Object[0];
        });
        reading.await();

        if (told) {
            executor.stopMasterTasks(Partition.CLUSTER, 4);
        } else {
            heldEpoch.set(0);
        }
        goOn.countDown();

        assertRefused(outcome, Refusal.NOT_MASTER);
        assertThat(desk.entered.getCount()).isOne();
        assertThat(executor.inFlight()).isZero();
    }

    @Test
    void aTaskOfTheMasterNeedsTheMastershipOfItsEpoch() {
        desk.leave.countDown();
        assertRefused(
                RemoteCalls.submit(executor, attempt("master", LONG, 3), () -> new Object[0]), Refusal.NOT_MASTER);

        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        assertRefused(
                RemoteCalls.submit(executor, attempt("master", LONG, 3), () -> new Object[0]), Refusal.STALE_EPOCH);
        assertThat(RemoteCalls.submit(executor, attempt("master", LONG, 4), () -> new Object[0]))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Succeeded(4L));
    }

    /** A node of the other version may be master for the same key. */
    @Test
    void aMasterWhoseDeclarationsConflictWithThoseOfOtherNodesStartsNoTask() {
        desk.leave.countDown();
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        declarationsConflict = true;

        assertRefused(
                RemoteCalls.submit(executor, attempt("master", LONG, 4), () -> new Object[0]), Refusal.NOT_ACCEPTING);
        assertThat(desk.entered.getCount()).isOne();
    }

    @Test
    void theMastershipIsCheckedAgainWhenTheTaskLeavesTheQueue() throws InterruptedException {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        RemoteCalls.submit(executor, attempt("master", LONG, 4), () -> new Object[0]);
        desk.entered.await();
        CompletableFuture<Outcome> waiting =
                RemoteCalls.submit(executor, attempt("master", LONG, 4), () -> new Object[0]);

        heldEpoch.set(0);
        desk.leave.countDown();

        assertRefused(waiting, Refusal.NOT_MASTER);
    }

    @Test
    void theEndOfTheMastershipInterruptsItsTasksAndNoOthers() throws InterruptedException {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CompletableFuture<Outcome> outcome =
                RemoteCalls.submit(executor, attempt("master", LONG, 4), () -> new Object[0]);
        desk.entered.await();

        heldEpoch.set(0);
        executor.stopMasterTasks(Partition.CLUSTER, 4);

        assertInterrupted(outcome);
    }

    @Test
    void checkMasterThrowsOnceTheMastershipIsOver() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        Outcome outcome = local(attempt("master", LONG, 4), () -> {
                    TaskContext.current().checkMaster();
                    heldEpoch.set(0);
                    TaskContext.current().checkMaster();
                    return "not reached";
                })
                .join();

        assertInterrupted(CompletableFuture.completedFuture(outcome));
    }

    @Test
    void aMethodThatReturnsAfterAFailedMasterCheckWasInterrupted() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        assertInterrupted(local(attempt("master", LONG, 4), () -> {
            heldEpoch.set(0);
            try {
                TaskContext.current().checkMaster();
            } catch (StaleEpochException e) {
                return "unfinished";
            }
            return "not reached";
        }));
    }

    @Test
    void anyExceptionAfterTheEndOfTheMastershipIsAnInterruption() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        assertInterrupted(local(attempt("master", LONG, 4), () -> {
            heldEpoch.set(0);
            throw new IllegalStateException("the next master has closed this connection");
        }));
    }

    @Test
    void aTaskThatRunsOutOfMemoryHasFailedEvenIfThatCostTheMastership() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        assertThat(local(attempt("master", LONG, 4), () -> {
                    heldEpoch.set(0);
                    throw new OutOfMemoryError("from the test");
                }))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Failed.class);
    }
}

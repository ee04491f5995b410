package org.hatask.internal.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

class TransactionResultTest {

    private final TransactionResult<String> result = new TransactionResult<>("t4711", null);

    @BeforeEach
    void beginTransaction() {
        TransactionSynchronizationManager.initSynchronization();
        TransactionSynchronizationManager.setActualTransactionActive(true);
        TransactionResult.rejectWaitsInTransaction("t4711");
    }

    @AfterEach
    void endTransaction() {
        TransactionSynchronizationUtils.triggerAfterCommit();
        TransactionSynchronizationManager.clear();
    }

    @Test
    void theTransactionThreadMayNotWaitBeforeTheCommit() {
        for (CompletableFuture<String> each : List.of(result, result.thenApply(text -> text + "!"))) {
            assertThatIllegalStateException().isThrownBy(each::join).withMessageContaining("t4711");
            assertThatIllegalStateException().isThrownBy(each::get).withMessageContaining("after the commit");
            assertThatIllegalStateException().isThrownBy(() -> each.get(1, TimeUnit.MINUTES));
        }
    }

    @Test
    void otherThreadsMayAlwaysWaitAndTheTransactionThreadMayWaitAfterTheCommit() {
        CompletableFuture<String> waiting = CompletableFuture.supplyAsync(result::join);
        CompletableFuture<String> more = result.thenApply(text -> text + "!");

        TransactionSynchronizationUtils.triggerAfterCommit();
        result.completeOnTimeout("done", 10, TimeUnit.MILLISECONDS);

        assertThat(more.join()).isEqualTo("done!");
        assertThat(waiting).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("done");
    }

    @Test
    void aCompletedResultIsReturnedImmediately() {
        result.complete("done");

        assertThat(result.join()).isEqualTo("done");
    }
}

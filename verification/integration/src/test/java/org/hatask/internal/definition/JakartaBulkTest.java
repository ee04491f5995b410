package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import jakarta.transaction.Transactional;
import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

/** Completes {@code BulkCheckTest}, whose module lacks Jakarta Transactions. */
class JakartaBulkTest {

    @Transactional(dontRollbackOn = IllegalStateException.class)
    static class Search {
        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry)
        public void index(List<Long> ids) {}
    }

    @Test
    void aTransactionThatCommitsAfterAnExceptionIsRefused() {
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> Tasks.of(Search.class, "index"))
                .withMessageContainingAll("has bulk = 10", "dontRollbackOn");
    }
}

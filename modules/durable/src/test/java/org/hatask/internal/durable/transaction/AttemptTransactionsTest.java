package org.hatask.internal.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

import java.util.List;
import org.hatask.internal.durable.model.Checkpoint;
import org.junit.jupiter.api.Test;

class AttemptTransactionsTest {

    private final Claim claim = mock(RETURNS_MOCKS);
    private final AttemptTransactions attempt = new AttemptTransactions(claim, mock(), mock(), mock());

    @Test
    void savingTheSameCheckpointAgainIsNoChange() {
        assertThat(unchangedMillis("[1]")).isZero();
        await().until(() -> unchangedMillis("[1]") > 0);

        assertThat(unchangedMillis("[2]")).isZero();
    }

    private long unchangedMillis(String value) {
        Checkpoint.Change change = new Checkpoint.Change(null, value, new Checkpoint.Range(0, 0));
        return attempt.toEntry(new Checkpoint().with(List.of(change), claim.record()))
                .unchangedMillis();
    }
}

package org.hatask.internal.durable.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.JoinKey;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BulkClaimsTest {

    static class Jobs {
        @HaTask(name = "index", delivery = Delivery.DURABLE, bulk = 100, retry = @Retry(maxAttempts = 2))
        public void index(List<Long> ids) {}
    }

    private final TaskDefinition index = Tasks.of(Jobs.class, "index");
    private final TaskRecord record = mock();

    @ParameterizedTest(name = "{0} free slots, {1} tenants, {2} due: {3} tasks in {4} claims")
    @CsvSource({
        "8, 1, 500, 100, 2",
        "1, 1, 500, 100, 3",
        "1, 2, 500, 100, 4",
        "8, 5, 500, 100, 3",
        "8, 200, 500, 8, 1",
        "1, 200, 500, 8, 4",
        "1, 1, 1, 1, 2"
    })
    void claimsGrowOnlyWhileTheTasksJoin(int freeSlots, int tenants, int due, int tasks, int claims) {
        List<ClaimedTask> claimed = new ArrayList<>();
        List<Integer> requests = new ArrayList<>();
        IntFunction<List<ClaimedTask>> claim = atMost -> {
            requests.add(atMost);
            int before = claimed.size();
            while (claimed.size() < Math.min(due, before + atMost)) {
                JoinKey key = new JoinKey("index", "w.1", 0, 0, 1, "tenant " + claimed.size() % tenants, false);
                claimed.add(new ClaimedTask("w.1", index, record, 0, 0, List.of(), key));
            }
            return List.copyOf(claimed.subList(before, claimed.size()));
        };

        BulkClaims.fillRuns(claim.apply(freeSlots), claim);

        assertThat(claimed).hasSize(tasks);
        assertThat(requests).hasSize(claims);
    }
}

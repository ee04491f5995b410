package org.hatask.integration.durable.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.hatask.support.Extended;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Adds the cases in which MySQL and MariaDB commit a part of a run, because its method executes {@code TRUNCATE}. */
@Extended
abstract class MarkedBulkRunsTest extends BulkRunsTest {

    MarkedBulkRunsTest(HaTestCluster cluster, String url, String user) {
        super(cluster, url, user);
        outside.execute("CREATE TABLE IF NOT EXISTS bulk_staging (id INTEGER)");
    }

    @Test
    void afterTruncateAndAnExceptionAllMembersFailAndNoneRunsAlone() {
        script.inJoinedRun = _ -> {
            truncate();
            throw new IllegalStateException("Planned failure");
        };

        submit("index", 30);

        assertOnlyTheJoinedRunFails();
    }

    @Test
    void afterTruncateAndAKillAllMembersFailAndNoneRunsAlone() {
        CompletableFuture<Void> truncated = new CompletableFuture<>();
        script.inJoinedRun = _ -> {
            truncate();
            truncated.complete(null);
            script.hang();
        };
        submit("index", 30);
        assertThat(truncated).succeedsWithin(LONG);

        crash();

        assertOnlyTheJoinedRunFails();
    }

    @Test
    void aRunThatSucceedsAfterTruncateLeavesNoMarker() {
        script.inJoinedRun = _ -> truncate();

        submit("index", 30);

        assertOneEffectExcept();
        assertThat(outside.queryForList("SELECT id FROM ha_task_marker", String.class))
                .doesNotContainAnyElementsOf(ids.values());
    }

    private void truncate() {
        bean(JdbcTemplate.class).execute("TRUNCATE bulk_staging");
    }

    private void assertOnlyTheJoinedRunFails() {
        List<Integer> members = awaitJoinedRun();
        awaitState(members, FAILED);
        awaitState(allExcept(members), SUCCEEDED);
        assertThat(effects()).containsExactlyInAnyOrderElementsOf(ids.keySet());
        assertThat(members).allSatisfy(item -> {
            assertThat(script.runsWith(item)).containsExactly(members);
            assertThat(tasks().find(ids.get(item)).orElseThrow().error()).contains("TRUNCATE");
        });
    }
}

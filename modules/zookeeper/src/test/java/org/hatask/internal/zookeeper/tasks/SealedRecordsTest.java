package org.hatask.internal.zookeeper.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.hatask.internal.durable.TaskJson;
import org.hatask.spi.TaskRecord;
import org.junit.jupiter.api.Test;

class SealedRecordsTest {

    private static final byte[] OLD = key("the key that was until last week");
    private static final byte[] NEW = key("the key that is since last week.");
    private static final TaskRecord TASK = TaskRecord.submitted(
            "t1", "mail", "()void", "[\"secret\"]", Instant.EPOCH, "n1", null, Duration.ZERO, null, 1);

    private final SealedRecords records = new SealedRecords(List.of(NEW), "/ha/shop");

    @Test
    void theKeyDecryptsTheWrittenRecord() {
        assertThat(records.read("t1", records.write(TASK), 7)).contains(TASK.withVersion(7));
    }

    @Test
    void readAccessToTheStoreRevealsNothingOfTheTask() {
        assertThat(new String(records.write(TASK), StandardCharsets.ISO_8859_1)).doesNotContain("secret", "mail");
        assertThat(records.write(TASK)).isNotEqualTo(records.write(TASK));
    }

    @Test
    void writeAccessToTheStoreCannotSubmitATask() {
        byte[] sealed = records.write(TASK);

        assertThat(records.read("t1", TaskJson.write(TASK), 1)).isEmpty();
        assertThat(records.read("t2", sealed, 1)).as("moved to another id").isEmpty();
        assertThat(new SealedRecords(List.of(NEW), "/ha/bank").read("t1", sealed, 1))
                .as("brought from another cluster")
                .isEmpty();
        for (int i = 0; i < sealed.length; i++) {
            byte[] changed = sealed.clone();
            changed[i] ^= 1;
            assertThat(records.read("t1", changed, 1)).as("byte %s changed", i).isEmpty();
            assertThat(records.read("t1", Arrays.copyOf(sealed, i), 1))
                    .as("cut after %s bytes", i)
                    .isEmpty();
        }
    }

    /** The rounds in which a cluster's key is changed. */
    @Test
    void aTaskOutlivesAChangeOfTheKeyWhileTheOldOneIsAccepted() {
        byte[] sealed = new SealedRecords(List.of(OLD), "/ha/shop").write(TASK);

        assertThat(new SealedRecords(List.of(NEW, OLD), "/ha/shop").read("t1", sealed, 1))
                .isPresent();
        assertThat(records.read("t1", sealed, 1)).isEmpty();
    }

    private static byte[] key(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}

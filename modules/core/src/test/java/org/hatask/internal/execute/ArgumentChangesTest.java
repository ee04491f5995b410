package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.internal.definition.TaskDefinition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class ArgumentChangesTest {

    static class Desk {
        @HaTask
        public void put(List<String> basket, int count) {}

        @HaTask
        public void brighten(int[] pixels) {}

        @HaTask(delivery = Delivery.DURABLE)
        public void store(List<String> basket, int count) {}

        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry)
        public void weigh(List<int[]> parcels) {}

        @HaTask
        public CompletableFuture<Void> putLater(List<String> basket) {
            return new CompletableFuture<>();
        }
    }

    private final TaskDefinition put = Tasks.of(Desk.class, "put");
    private final List<String> basket = new ArrayList<>();
    private final Object[] arguments = {basket, 1};
    private final ArgumentChanges changes = new ArgumentChanges(Tasks.CODEC, () -> 0);

    @Test
    void aModifiedArgumentIsLoggedOnceEvenIfOnlyLaterCallsModifyIt(CapturedOutput output) throws Exception {
        for (int i = 0; i < 1000; i++) {
            changes.watch(put, arguments, () -> "nothing").call();
        }
        assertThat(output).doesNotContain("modifies its argument");

        changes.watch(put, arguments, () -> basket.add("apple")).call();
        changes.watch(put, arguments, () -> basket.add("pear")).call();

        assertThat(output.toString())
                .containsOnlyOnce("modifies its argument 'basket'")
                .contains("logging.level." + ArgumentChanges.class.getName() + "=error");
    }

    @Test
    void aChangeInALongArrayIsLogged(CapturedOutput output) throws Exception {
        TaskDefinition brighten = Tasks.of(Desk.class, "brighten");
        int[] pixels = new int[1000];
        changes.watch(brighten, new Object[] {pixels}, () -> pixels[999]).call();
        assertThat(output).doesNotContain("modifies its argument");

        changes.watch(brighten, new Object[] {pixels}, () -> pixels[999]++).call();

        assertThat(output).contains("modifies its argument 'pixels'");
    }

    @Test
    void theWarningForADurableTaskAdvisesAnId(CapturedOutput output) throws Exception {
        changes.watch(Tasks.of(Desk.class, "store"), arguments, () -> basket.add("apple"))
                .call();

        assertThat(output).contains("Pass an id").doesNotContain("Return the modified value");
    }

    @Test
    void aTaskWithBulkMaySortItsListButNotModifyAnItem(CapturedOutput output) throws Exception {
        TaskDefinition weigh = Tasks.of(Desk.class, "weigh");
        List<int[]> parcels = new ArrayList<>(List.of(new int[] {2}, new int[] {1}));
        changes.watch(weigh, new Object[] {parcels}, () -> {
                    parcels.sort(Arrays::compare);
                    return null;
                })
                .call();
        assertThat(output).doesNotContain("modifies its argument");

        changes.watch(weigh, new Object[] {parcels}, () -> parcels.getFirst()[0]++)
                .call();

        assertThat(output).contains("modifies its argument 'parcels'");
    }

    @Test
    void aChangeBeforeTheReturnedFutureCompletesIsLogged(CapturedOutput output) throws Exception {
        CompletableFuture<Void> future = new CompletableFuture<>();
        changes.watch(Tasks.of(Desk.class, "putLater"), new Object[] {basket}, () -> future)
                .call();

        basket.add("apple");
        future.complete(null);

        assertThat(output).contains("modifies its argument 'basket'");
    }

    @Test
    void aLargeArgumentIsCheckedInTheFirstCallAndThenOnlyInASample(CapturedOutput output) throws Exception {
        AtomicLong nanos = new AtomicLong();
        ArgumentChanges timed = new ArgumentChanges(Tasks.CODEC, () -> nanos.addAndGet(1_000_000));
        TaskDefinition brighten = Tasks.of(Desk.class, "brighten");
        int[] pixels = new int[10_000];
        Object[] large = {pixels};
        Callable<Object> call = () -> pixels[0]++;

        timed.watch(brighten, large, call).call();

        assertThat(output).contains("modifies its argument 'pixels'");
        assertThat(timed.watch(brighten, large, call)).isSameAs(call);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertThat(timed.watch(brighten, large, call)).isNotSameAs(call);
    }

    @Test
    void immutableArgumentsAreNotWatched() {
        Callable<Object> call = () -> "nothing";

        assertThat(changes.watch(put, new Object[] {null, 1}, call)).isSameAs(call);
    }

    @Test
    void checksPauseWhenTheirBudgetIsUsedUpAndResumeLater() throws Exception {
        AtomicLong nanos = new AtomicLong();
        // With this clock, each serialization takes 1 ms.
        ArgumentChanges timed = new ArgumentChanges(Tasks.CODEC, () -> nanos.addAndGet(1_000_000));
        Callable<Object> call = () -> "nothing";
        int checked = 0;
        for (int i = 0; i < 5000; i++) {
            Callable<Object> watched = timed.watch(put, arguments, call);
            watched.call();
            checked += watched == call ? 0 : 1;
        }
        assertThat(checked).isBetween(250, 300);

        nanos.addAndGet(Duration.ofSeconds(1).toNanos());

        assertThat(timed.watch(put, arguments, call)).isNotSameAs(call);
    }
}

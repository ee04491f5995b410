package org.hatask.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.MasterGainedEvent;
import org.hatask.MasterLostEvent;
import org.hatask.internal.coordination.CoordinationProblems;
import org.hatask.internal.coordination.Loop;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The application's listeners, and what they must not hold up. */
class ClusterEventsTest {

    private static final Duration BOUND = Duration.ofSeconds(30);

    private final List<Object> heard = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> broker = new CompletableFuture<>();
    private final Later later = new Later();
    private final CoordinationProblems problems = new CoordinationProblems("test", System::nanoTime);
    private final ClusterEvents events = new ClusterEvents("test", this::hear, later, problems);

    /** What a listener does, by the event. */
    private void hear(Object event) {
        heard.add(event);
        if (event instanceof MasterGainedEvent gained && gained.epoch() == 1) {
            broker.join();
        }
        if (event instanceof MasterGainedEvent gained && gained.epoch() == 7) {
            throw new NoClassDefFoundError("deliberate");
        }
    }

    /** Keeps what is to be done after a while. */
    private static final class Later implements Loop {

        private final List<Runnable> tasks = new CopyOnWriteArrayList<>();

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            tasks.add(task);
        }

        @Override
        public void executeAndWait(Runnable task, Duration atMost) {
            task.run();
        }

        @Override
        public boolean isCurrent() {
            return true;
        }

        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }
    }

    @AfterEach
    void close() {
        broker.complete(null);
        events.close();
    }

    @Test
    void aListenerThatHangsHoldsUpOnlyOtherEventsAndIsShown() {
        events.onGained(1);
        await().atMost(BOUND).until(() -> heard.size() == 1);

        events.onLost(1, "test");
        later.tasks.forEach(Runnable::run);

        assertThat(problems.summary()).contains("still busy with").contains("later events wait");
        assertThat(heard).hasSize(1);
        broker.complete(null);
        await().atMost(BOUND).until(() -> heard.size() == 2 && problems.summary() == null);
        assertThat(heard.get(1)).isInstanceOf(MasterLostEvent.class);
    }

    @Test
    void aMastershipThatIsOverBeforeItsTurnIsNotTold() {
        events.onGained(1);
        await().atMost(BOUND).until(() -> heard.size() == 1);
        events.onLost(1, "test");
        events.onGained(2);
        events.onLost(2, "test");
        events.onGained(3);

        broker.complete(null);

        await().atMost(BOUND).until(() -> heard.size() == 3);
        assertThat(((MasterGainedEvent) heard.get(2)).epoch()).isEqualTo(3);
    }

    @Test
    void aListenerThatFailsKeepsNoOtherFromHearingAndIsShown() {
        events.onGained(7);
        await().atMost(BOUND).until(() -> problems.summary() != null);
        assertThat(problems.summary()).contains("failed on").contains("deliberate");

        events.onLost(7, "test");

        await().atMost(BOUND).until(() -> heard.size() == 2 && problems.summary() == null);
    }
}

package org.hatask.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.MasterGainedEvent;
import org.hatask.MasterLostEvent;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.internal.health.NodeCondition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.util.ExceptionUtils;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that hanging or failing application listeners do not block the engine. */
class ClusterEventsTest {

    private static final Duration BOUND = Duration.ofSeconds(30);

    private final List<Object> received = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> broker = new CompletableFuture<>();
    private final RecordingLoop later = new RecordingLoop();
    private final CoordinationProblems problems = new CoordinationProblems("test", System::nanoTime);
    private final ClusterEvents events = new ClusterEvents("test", this::onEvent, later, problems);

    /** Acts as the application's listener, with a behaviour that depends on the event. */
    private void onEvent(Object event) {
        received.add(event);
        if (event instanceof MasterGainedEvent gained && gained.epoch() == 1) {
            broker.join();
        }
        if (event instanceof MasterGainedEvent gained && gained.epoch() == 7) {
            throw new NoClassDefFoundError("deliberate");
        }
        if (event instanceof MasterGainedEvent gained && gained.epoch() == 8) {
            // A listener in Kotlin can throw a checked exception.
            ExceptionUtils.throwAsUncheckedException(new IOException("deliberate"));
        }
    }

    /** Records scheduled actions, so that the test can run them. */
    private static final class RecordingLoop implements Loop {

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

    /** The first dial of a starting process may be slow. */
    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aNodeThatHasJustBecomeUnreachableCausesNoWarning(CapturedOutput output) {
        Node node = aNode("n1", "a").build();

        events.healthChanged(
                node,
                new NodeCondition(BreakerStatus.UP, null, Instant.EPOCH),
                new NodeCondition(BreakerStatus.UNREACHABLE, "slow", Instant.EPOCH));

        assertThat(output.getAll().lines().filter(line -> line.contains("is UNREACHABLE (was UP): slow")))
                .singleElement()
                .asString()
                .contains("INFO");
    }

    @Test
    void aListenerThatHangsHoldsUpOnlyOtherEventsAndIsShown() {
        events.onGained(1);
        await().atMost(BOUND).until(() -> received.size() == 1);

        events.onLost(1, "test");
        later.tasks.forEach(Runnable::run);

        assertThat(problems.summary()).contains("still handling").contains("later events are delayed");
        assertThat(received).hasSize(1);
        broker.complete(null);
        await().atMost(BOUND).until(() -> received.size() == 2 && problems.summary() == null);
        assertThat(received.get(1)).isInstanceOf(MasterLostEvent.class);
    }

    @Test
    void aMastershipThatEndsBeforeItIsPublishedIsSkipped() {
        events.onGained(1);
        await().atMost(BOUND).until(() -> received.size() == 1);
        events.onLost(1, "test");
        events.onGained(2);
        events.onLost(2, "test");
        events.onGained(3);

        broker.complete(null);

        await().atMost(BOUND).until(() -> received.size() == 3);
        assertThat(((MasterGainedEvent) received.get(2)).epoch()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {7, 8})
    void aListenerFailureIsReportedAndDoesNotStopTheDeliveryOfEvents(long epoch) {
        events.onGained(epoch);
        await().atMost(BOUND).until(() -> problems.summary() != null);
        assertThat(problems.summary()).contains("failed on").contains("deliberate");

        events.onLost(epoch, "test");

        await().atMost(BOUND).until(() -> received.size() == 2 && problems.summary() == null);
    }
}

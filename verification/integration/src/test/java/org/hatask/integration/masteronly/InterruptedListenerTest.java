package org.hatask.integration.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.node.Engine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;

/** Tests the interrupt flag of an event's publisher, after the mastership has ended during a {@link MasterOnly} listener. */
@Timeout(120)
class InterruptedListenerTest {

    private static final Partition FEEDS = new Partition("feeds", 0);

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(Application.class)
            .withPropertyValues("ha.standalone=true", "ha.cluster=test")
            .withBean(Listener.class)
            .withBean(FeedListener.class);

    private final CompletableFuture<Boolean> publisherIsInterrupted = new CompletableFuture<>();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {}

    record Event(Runnable work) {}

    record FeedEvent(Runnable work) {}

    @MasterOnly
    static class Listener {
        @EventListener
        public void on(Event event) {
            event.work().run();
        }
    }

    @MasterOnly(group = "feeds")
    static class FeedListener {
        @EventListener
        public void on(FeedEvent event) {
            event.work().run();
        }
    }

    static class Tasks {

        private volatile Runnable work;

        public void setWork(Runnable work) {
            this.work = work;
        }

        @HaTask(role = Role.MASTER)
        public CompletableFuture<Void> onMaster() {
            work.run();
            return CompletableFuture.completedFuture(null);
        }

        @HaTask
        public CompletableFuture<Void> onAnyNode() {
            work.run();
            return CompletableFuture.completedFuture(null);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTaskStaysInterruptedOnlyIfItNeedsTheMastership(boolean needsMaster) {
        node.withBean(Tasks.class).run(context -> {
            awaitRunning(context);
            Tasks tasks = context.getBean(Tasks.class);
            tasks.setWork(() -> publishAndLose(context, Partition.CLUSTER));

            var unused = needsMaster ? tasks.onMaster() : tasks.onAnyNode();

            assertThat(publisherIsInterrupted.get()).isEqualTo(needsMaster);
        });
    }

    @Test
    void aListenerDoesNotInterruptATaskThatHasHandledItsStop() {
        node.withBean(Tasks.class).run(context -> {
            awaitRunning(context);
            Tasks tasks = context.getBean(Tasks.class);
            tasks.setWork(() -> {
                long epoch = TaskContext.current().epoch().orElseThrow();
                context.getBean(Engine.class).executor().stopMasterTasks(Partition.CLUSTER, epoch);
                Thread.interrupted();
                context.publishEvent(new FeedEvent(() -> {}));
                publisherIsInterrupted.complete(Thread.currentThread().isInterrupted());
            });

            var unused = tasks.onMaster();

            assertThat(publisherIsInterrupted.get()).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aListenerOfAnotherBeanStaysInterruptedOnlyIfThatBeanIsStoppedToo(boolean isStopped) {
        node.run(context -> {
            awaitRunning(context);
            Partition[] lost =
                    isStopped ? new Partition[] {Partition.CLUSTER, FEEDS} : new Partition[] {Partition.CLUSTER};

            context.publishEvent(new FeedEvent(() -> publishAndLose(context, lost)));

            assertThat(Thread.interrupted())
                    .as("the flag outside of both beans")
                    .isFalse();
            assertThat(publisherIsInterrupted).isCompletedWithValue(isStopped);
        });
    }

    @Test
    void aThreadOfAStoppedBeanStaysInterrupted() {
        node.run(context -> {
            awaitRunning(context);
            Runnable poll = () -> publishAndLose(context, Partition.CLUSTER);

            context.publishEvent(
                    new Event(() -> new Thread(TaskContext.current().wrap(poll)).start()));

            assertThat(publisherIsInterrupted.get()).isTrue();
        });
    }

    /** Publishes an event, and ends the masterships during its listener, with the calls that a lost lease causes. */
    private void publishAndLose(ApplicationContext context, Partition... lost) {
        context.publishEvent(new Event(() -> {
            long epoch = TaskContext.current().epoch().orElseThrow();
            for (Partition partition : lost) {
                context.getBean(Engine.class).executor().stopMasterTasks(partition, epoch);
                context.getBean(MasterComponents.class).onLost(partition);
            }
        }));
        publisherIsInterrupted.complete(Thread.currentThread().isInterrupted());
    }

    private static void awaitRunning(ApplicationContext context) {
        await().until(() -> context.getBean(MasterComponents.class).statuses().stream()
                .allMatch(status -> status.state() == ComponentState.RUNNING));
    }
}

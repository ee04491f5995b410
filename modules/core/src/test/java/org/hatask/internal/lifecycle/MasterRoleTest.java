package org.hatask.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MasterDuties;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.CallerContext;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.ExecutorSettings;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskDefinitionFactory;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.support.StaticListableBeanFactory;

/** Tests promotion and demotion with a real executor. The test runs the steps of the duties thread manually. */
@Timeout(30)
class MasterRoleTest {

    static class SampleTasks {

        @HaTask(role = Role.MASTER)
        public void book() {}
    }

    private static final TaskDefinition BOOK = new TaskDefinitionFactory(
                    text -> text,
                    Tasks.DEFAULTS,
                    role -> role,
                    java.util.Map.of(),
                    org.hatask.Balance.ROUND_ROBIN,
                    java.util.Map.of())
            .definitions("desk", SampleTasks.class)
            .values()
            .iterator()
            .next();

    private static final Drains.DrainLimits LIMITS =
            new Drains.DrainLimits(Duration.ofSeconds(20), Duration.ofSeconds(30));

    private final List<String> happened = new ArrayList<>();
    private final Queue<Runnable> dutiesThread = new ConcurrentLinkedQueue<>();
    private final AtomicLong held = new AtomicLong();
    private final Node self = aNode("n1", "i1").at("http://localhost:1").build();
    private final TaskExecutor executor = new TaskExecutor(
            new ExecutorSettings(2, 2, false),
            held::get,
            () -> self,
            new TaskInvoker(new StaticListableBeanFactory(), CallerContext.NONE),
            System::nanoTime,
            TaskObserver.NONE,
            CallerContext.NONE,
            ArgumentChanges.IGNORED,
            () -> false);
    private Exception obstacle;

    private static final MasterComponents NO_COMPONENTS = new MasterComponents(null, null);

    private final MasterDuties duties = new MasterDuties() {
        @Override
        public void onPromoted(long epoch) throws Exception {
            happened.add("promote " + epoch);
            if (obstacle != null) {
                throw obstacle;
            }
        }

        @Override
        public void onDemoted(long epoch) {
            happened.add("demote " + epoch);
        }
    };

    private final MasterElection election = new MasterElection() {
        @Override
        public void start() {}

        @Override
        public Mastership mastership() {
            return held::get;
        }

        @Override
        public void resign(String cause, Duration atMost) {}

        @Override
        public void release(long epoch, String cause) {
            happened.add("release " + epoch + ": " + cause);
        }

        @Override
        public void preferOtherNodes(String why) {}

        @Override
        public void reportMasterDead(Master master) {}

        @Override
        public void reportMasterAlive(Master master) {}

        @Override
        public List<MasterChange> history() {
            return List.of();
        }

        @Override
        public void close() {}
    };

    private final CommandHandler operations = new CommandHandler() {
        @Override
        public CompletableFuture<OperatorAction> submit(Command command) {
            throw new IllegalStateException("nobody orders here");
        }

        @Override
        public void onPromoted(long epoch) {
            happened.add("note: took up " + epoch);
        }

        @Override
        public void onDemoted() {
            happened.add("note: demoted");
        }

        @Override
        public void onPromotionFailed(String reason) {
            happened.add("note: failed, " + reason);
        }
    };

    private final MastershipListener audience = new MastershipListener() {
        @Override
        public void onGained(long epoch) {
            happened.add("told: gained " + epoch);
        }

        @Override
        public void onLost(long epoch, String cause) {
            happened.add("told: lost " + epoch);
        }
    };

    private MasterRole role(MasterDuties which) {
        return new MasterRole(
                () -> new MasterRole.RoleCollaborators(executor, election, operations, which, NO_COMPONENTS),
                audience,
                dutiesThread::add,
                LIMITS);
    }

    private void runDuties() {
        while (!dutiesThread.isEmpty()) {
            dutiesThread.remove().run();
        }
    }

    private CompletableFuture<Outcome> attempt(Callable<Object> body) {
        Attempt attempt = new Attempt(BOOK, "t1", 1, held.get(), System.nanoTime() + 60_000_000_000L, "n7");
        return executor.submitLocal(attempt, () -> new Object[0], (arguments, call) -> body);
    }

    private Outcome attempt() {
        return attempt(() -> null).join();
    }

    @AfterEach
    void close() {
        executor.close();
    }

    @Test
    void withoutDutiesTasksAreAdmittedAtOnce() {
        MasterRole role = role(MasterDuties.NONE);
        held.set(3);
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);

        role.onGained(3);

        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
        assertThat(role.isActive()).isTrue();
    }

    @Test
    void tasksAreAdmittedAndTheApplicationIsNotifiedOnlyAfterThePromotionCompletes() {
        MasterRole role = role(duties);
        held.set(3);
        role.onGained(3);
        assertThat(attempt())
                .isEqualTo(new Outcome.Refused(
                        Refusal.NOT_MASTER, "node n1 is being promoted or is handing over its mastership"));
        assertThat(role.isActive()).isFalse();

        runDuties();

        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
        assertThat(happened).containsExactly("promote 3", "note: took up 3", "told: gained 3");
    }

    @Test
    void aNodeWhosePromotionFailsResignsAndAdmitsNoTask() {
        MasterRole role = role(duties);
        obstacle = new IllegalStateException("disk is full");
        held.set(3);
        role.onGained(3);
        runDuties();

        assertThat(happened)
                .containsExactly(
                        "promote 3", "note: failed, disk is full", "release 3: its promotion failed: disk is full");
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
        assertThat(role.isActive()).isFalse();
        // The election reports the loss later. No duties are running, so none are stopped.
        role.onLost(3, "given back");
        runDuties();
        assertThat(happened).doesNotContain("demote 3");
    }

    @Test
    void aMastershipLostBeforeItsDutiesBeganIsNotTakenUp() {
        MasterRole role = role(duties);
        held.set(3);
        role.onGained(3);
        held.set(0);
        role.onLost(3, "lost its session");
        runDuties();

        assertThat(happened).containsExactly("note: demoted");
        assertThat(role.isActive()).isFalse();
    }

    @Test
    void aMastershipLostWhileItsDutiesAreTakenUpIsLaidDownAndNeverOpened() {
        MasterRole[] role = new MasterRole[1];
        MasterDuties slow = new MasterDuties() {
            @Override
            public void onPromoted(long epoch) {
                happened.add("promote " + epoch);
                held.set(0);
                role[0].onLost(epoch, "lost its session");
            }

            @Override
            public void onDemoted(long epoch) {
                happened.add("demote " + epoch);
            }
        };
        role[0] = role(slow);
        held.set(3);
        role[0].onGained(3);
        runDuties();

        assertThat(happened).containsExactly("promote 3", "demote 3", "note: demoted");
        assertThat(role[0].isActive()).isFalse();
        held.set(3);
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void aHandOverWhileItsDutiesAreTakenUpIsNotOpenedAgain() {
        MasterRole[] role = new MasterRole[1];
        CompletableFuture<?>[] quiet = new CompletableFuture<?>[1];
        MasterDuties slow = new MasterDuties() {
            @Override
            public void onPromoted(long epoch) {
                happened.add("promote " + epoch);
                quiet[0] = role[0].onHandOver(epoch, "promotion of n2");
            }

            @Override
            public void onDemoted(long epoch) {
                happened.add("demote " + epoch);
            }
        };
        role[0] = role(slow);
        held.set(3);
        role[0].onGained(3);
        runDuties();

        assertThat(quiet[0]).isDone();
        assertThat(happened).containsExactly("promote 3", "demote 3");
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void dutiesThatAreTakenUpInVainAreInterruptedAndTakeNoAppointmentBack() throws Exception {
        CountDownLatch starting = new CountDownLatch(1);
        MasterDuties endless = new MasterDuties() {
            @Override
            public void onPromoted(long epoch) throws InterruptedException {
                starting.countDown();
                new CountDownLatch(1).await();
            }

            @Override
            public void onDemoted(long epoch) {
                happened.add("demote " + epoch);
            }
        };
        MasterRole role = role(endless);
        held.set(3);
        role.onGained(3);
        CompletableFuture<Void> running = CompletableFuture.runAsync(this::runDuties);
        starting.await();

        role.onLost(3, "lost its session");

        assertThat(running).succeedsWithin(Duration.ofSeconds(20));
        runDuties();
        assertThat(happened).containsExactly("note: demoted");
    }

    @Test
    void theSameEpochGainedAgainWhileItIsTakenUpIsOpenedOnlyByItsOwnDuties() {
        MasterRole[] role = new MasterRole[1];
        boolean[] again = new boolean[1];
        MasterDuties slow = new MasterDuties() {
            @Override
            public void onPromoted(long epoch) {
                happened.add("promote " + epoch);
                if (!again[0]) {
                    again[0] = true;
                    role[0].onLost(epoch, "the lease expired before a renewal succeeded");
                    role[0].onGained(epoch);
                } else {
                    assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
                }
            }

            @Override
            public void onDemoted(long epoch) {
                happened.add("demote " + epoch);
                assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
            }
        };
        role[0] = role(slow);
        held.set(3);
        role[0].onGained(3);
        runDuties();

        assertThat(happened)
                .containsSubsequence("promote 3", "demote 3", "promote 3", "told: gained 3")
                .doesNotContain("told: lost 3");
        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void theSameEpochGainedOnceMoreIsTakenUpOnceMore() {
        MasterRole role = role(duties);
        held.set(3);
        role.onGained(3);
        runDuties();
        role.onLost(3, "the lease expired before a renewal succeeded");
        role.onGained(3);
        runDuties();

        assertThat(happened)
                .containsSubsequence("promote 3", "demote 3", "told: lost 3", "promote 3", "told: gained 3");
        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void aHandOverServesCallsWhileItWaitsForARunningCallAndNoneAfterwards() throws Exception {
        MasterRole role = role(duties);
        held.set(3);
        role.onGained(3);
        runDuties();
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch leave = new CountDownLatch(1);
        CompletableFuture<Outcome> running = CompletableFuture.supplyAsync(() -> attempt(() -> {
                    entered.countDown();
                    leave.await();
                    return null;
                })
                .join());
        entered.await();

        CompletableFuture<?> quiet = role.onHandOver(3, "promotion of n2");

        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
        assertThat(quiet).isNotDone();
        leave.countDown();
        assertThat(running).succeedsWithin(Duration.ofSeconds(20)).isInstanceOf(Outcome.Succeeded.class);
        org.awaitility.Awaitility.await().until(() -> !dutiesThread.isEmpty());
        runDuties();
        assertThat(quiet).succeedsWithin(Duration.ofSeconds(20));
        assertThat(happened).endsWith("demote 3");
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void aHandOverIsPublishedWhenItStartsAndTheNodeIsNoLongerActive() {
        List<Boolean> active = new ArrayList<>();
        MasterRole[] role = new MasterRole[1];
        MastershipListener watching = new MastershipListener() {
            @Override
            public void onGained(long epoch) {}

            @Override
            public void onLost(long epoch, String cause) {}

            @Override
            public CompletableFuture<?> onHandOver(long epoch, String cause) {
                active.add(role[0].isActive());
                return new CompletableFuture<>();
            }
        };
        role[0] = new MasterRole(
                () -> new MasterRole.RoleCollaborators(
                        executor, election, operations, MasterDuties.NONE, NO_COMPONENTS),
                watching,
                dutiesThread::add,
                LIMITS);
        held.set(3);
        role[0].onGained(3);
        runDuties();

        CompletableFuture<?> quiet = role[0].onHandOver(3, "promotion of n2");

        assertThat(active).containsExactly(false);
        runDuties();
        assertThat(quiet).isDone();
    }
}

package org.hatask.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.SectionCommand;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.BodyInvoker;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.masteronly.ColdStandby;
import org.hatask.internal.masteronly.ComponentHost;
import org.hatask.internal.masteronly.ComponentPostProcessor;
import org.hatask.internal.masteronly.ComponentScanner;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.context.support.GenericApplicationContext;

/** Tests promotion and demotion with a real executor and a real component. The test runs the actions of the transition thread manually. */
@Timeout(120)
class MasterRoleTest {

    static class SampleTasks {

        @HaTask(role = Role.MASTER)
        public void book() {}
    }

    private static final TaskDefinition BOOK = new TaskDefinitionFactory(
                    text -> text,
                    Tasks.DEFAULTS,
                    role -> role,
                    any -> null,
                    org.hatask.Balance.ROUND_ROBIN,
                    java.util.Map.of())
            .definitions("desk", SampleTasks.class)
            .values()
            .iterator()
            .next();

    private static final Drains.DrainLimits LIMITS =
            new Drains.DrainLimits(Duration.ofSeconds(20), Duration.ofSeconds(30));

    private final List<String> happened = new CopyOnWriteArrayList<>();
    private final Queue<Runnable> transitions = new ConcurrentLinkedQueue<>();
    private final AtomicLong held = new AtomicLong();
    private final Node self = aNode("n1", "i1").at("http://localhost:1").build();
    private final TaskExecutor executor = new TaskExecutor(
            new ExecutorSettings(2, 2, false),
            held::get,
            () -> self,
            BodyInvoker.of(new StaticListableBeanFactory()),
            System::nanoTime,
            new RunningAttempts(System::nanoTime),
            TaskObserver.NONE,
            new NoContext(),
            new ArgumentChanges(null, () -> 0),
            () -> false,
            new IdleSleep(),
            MasterAdmission.MasterBeans.NONE,
            TaskExecutor.RunListener.NONE);
    private final GenericApplicationContext context = new GenericApplicationContext();
    private final CompletableFuture<Void> mayFinish = new CompletableFuture<>();
    private volatile Callable<?> creation = () -> null;

    @MasterOnly
    class Feed implements InitializingBean, DisposableBean {

        @Override
        public void afterPropertiesSet() throws Exception {
            happened.add("create");
            creation.call();
        }

        @Override
        public void destroy() {
            happened.add("destroy");
        }
    }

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
        public OperatorAction refuse(Command command, String reason) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<OperatorAction> submit(Command command) {
            throw new IllegalStateException("nobody orders here");
        }

        @Override
        public CompletableFuture<?> record(SectionCommand command) {
            throw new UnsupportedOperationException();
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

    private MasterRole coldRole() {
        ColdStandby cold = new ColdStandby(context.getBeanFactory());
        context.addBeanFactoryPostProcessor(cold);
        context.registerBean("feed", Feed.class, Feed::new);
        return role(cold, audience);
    }

    private MasterRole role(ColdStandby cold, MastershipListener listener) {
        ComponentPostProcessor processor = new ComponentPostProcessor(context.getBeanFactory());
        MasterComponents components = new MasterComponents(
                new ComponentScanner(context.getBeanFactory(), processor, () -> new TaskRegistry(List.of()), null),
                new ComponentHost(
                        context,
                        processor,
                        cold,
                        new ClusterState(self, Runnable::run),
                        election::mastership,
                        LIMITS.timeout(),
                        LIMITS.timeout(),
                        System::nanoTime));
        context.registerBean(MasterComponents.class, () -> components);
        context.refresh();
        components.scan();
        return new MasterRole(
                () -> new MasterRole.RoleCollaborators(executor, election, operations, components),
                listener,
                transitions::add,
                LIMITS);
    }

    /** Starts a promotion in epoch 3, and returns when the creation of the component has begun. */
    private MasterRole promoting(Callable<?> slowCreation) {
        creation = slowCreation;
        MasterRole role = coldRole();
        held.set(3);
        role.onGained(3);
        await().until(() -> happened.contains("create"));
        return role;
    }

    private void runTransitions() {
        while (!transitions.isEmpty()) {
            transitions.remove().run();
        }
    }

    private CompletableFuture<Outcome> attempt(Callable<Object> body) {
        Attempt attempt = new Attempt(BOOK, "t1", 1, held.get(), System.nanoTime() + 60_000_000_000L, "n7");
        return executor.submitLocal(attempt, BodyInvoker.running(body));
    }

    private Outcome attempt() {
        return attempt(() -> null).join();
    }

    @AfterEach
    void close() {
        mayFinish.complete(null);
        context.close();
        executor.close();
    }

    @Test
    void withoutColdStandbyTasksAreAdmittedAtOnce() {
        MasterRole role = role(null, audience);
        held.set(3);
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);

        role.onGained(3);

        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
        assertThat(role.isActive()).isTrue();
    }

    @Test
    void tasksAreAdmittedAndTheApplicationIsNotifiedOnlyAfterThePromotionCompletes() {
        MasterRole role = promoting(mayFinish::join);
        assertThat(attempt())
                .isEqualTo(new Outcome.Refused(
                        Refusal.NOT_MASTER, "node n1 is being promoted or is handing over its mastership"));
        assertThat(role.isActive()).isFalse();

        mayFinish.complete(null);
        runTransitions();

        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
        assertThat(happened).containsExactly("create", "note: took up 3", "told: gained 3");
    }

    @Test
    void aNodeWhosePromotionFailsResignsAndAdmitsNoTask() {
        MasterRole role = coldRole();
        creation = () -> {
            throw new IllegalStateException("disk is full");
        };
        String reason = "Bean 'feed' failed to start: IllegalStateException: disk is full";
        held.set(3);
        role.onGained(3);
        runTransitions();

        assertThat(happened)
                .containsExactly("create", "note: failed, " + reason, "release 3: its promotion failed: " + reason);
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
        assertThat(role.isActive()).isFalse();
        // The election reports the loss later. No bean exists, so none is destroyed.
        role.onLost(3, "given back");
        runTransitions();
        assertThat(happened).doesNotContain("destroy");
    }

    @Test
    void aMastershipLostBeforeTheTransitionThreadRunsIsNotReported() {
        MasterRole role = role(null, audience);
        held.set(3);
        role.onGained(3);
        held.set(0);
        role.onLost(3, "lost its session");
        runTransitions();

        assertThat(happened).containsExactly("note: demoted");
        assertThat(role.isActive()).isFalse();
    }

    @Test
    void aLossDuringThePromotionDestroysTheBeansAndAdmitsNoTask() {
        MasterRole role = promoting(mayFinish::join);

        role.onLost(3, "lost its session");
        mayFinish.complete(null);
        runTransitions();

        assertThat(happened).containsExactly("create", "destroy", "note: demoted");
        assertThat(role.isActive()).isFalse();
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void aHandOverDuringThePromotionDestroysTheBeansAndAdmitsNoTask() {
        MasterRole role = promoting(mayFinish::join);

        CompletableFuture<?> quiet = role.onHandOver(3, "promotion of n2");
        mayFinish.complete(null);
        await().until(() -> transitions.size() == 2);
        runTransitions();

        assertThat(quiet).isDone();
        assertThat(happened).containsExactly("create", "destroy");
        assertThat(attempt()).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void aLossInterruptsThePromotionAndKeepsTheAppointment() {
        MasterRole role = promoting(mayFinish::get);

        role.onLost(3, "lost its session");
        runTransitions();

        assertThat(happened).containsExactly("create", "note: demoted");
    }

    @Test
    void anEpochThatIsRegainedDuringItsPromotionAdmitsTasksOnlyAfterTheSecondPromotion() {
        MasterRole role = promoting(() -> {
            mayFinish.join();
            return happened.add(attempt().getClass().getSimpleName());
        });

        role.onLost(3, "the lease expired before a renewal succeeded");
        role.onGained(3);
        mayFinish.complete(null);
        runTransitions();

        assertThat(happened)
                .containsSubsequence("create", "Refused", "destroy", "create", "Refused", "told: gained 3")
                .doesNotContain("told: lost 3");
        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void regainingTheSameEpochRecreatesTheBeansAndAdmitsTasks() {
        MasterRole role = coldRole();
        held.set(3);
        role.onGained(3);
        runTransitions();
        role.onLost(3, "the lease expired before a renewal succeeded");
        role.onGained(3);
        runTransitions();

        assertThat(happened)
                .containsSubsequence("create", "destroy", "create", "told: gained 3")
                .containsSubsequence("destroy", "told: lost 3", "told: gained 3");
        assertThat(attempt()).isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void aHandOverServesCallsWhileItWaitsForARunningCallAndNoneAfterwards() throws Exception {
        MasterRole role = coldRole();
        held.set(3);
        role.onGained(3);
        runTransitions();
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
        await().until(() -> !transitions.isEmpty());
        runTransitions();
        assertThat(quiet).succeedsWithin(Duration.ofSeconds(20));
        assertThat(happened).endsWith("destroy");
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
        role[0] = role(null, watching);
        held.set(3);
        role[0].onGained(3);
        runTransitions();

        CompletableFuture<?> quiet = role[0].onHandOver(3, "promotion of n2");

        assertThat(active).containsExactly(false);
        runTransitions();
        assertThat(quiet).isDone();
    }
}

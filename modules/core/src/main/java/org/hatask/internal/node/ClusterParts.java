package org.hatask.internal.node;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.hatask.HaCluster;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.GroupCommandHandler;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.coordination.commands.StoreCommandHandler;
import org.hatask.internal.coordination.election.StoreElection;
import org.hatask.internal.coordination.groups.DeclarationGate;
import org.hatask.internal.coordination.groups.StoreGroupCommandHandler;
import org.hatask.internal.coordination.groups.StoreGroups;
import org.hatask.internal.coordination.membership.StoreMembership;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.lifecycle.ClusterEvents;
import org.hatask.internal.lifecycle.GroupRole;
import org.hatask.internal.lifecycle.MasterRole;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.Timeouts;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.function.SingletonSupplier;

/**
 * Assembles the parts that make this node a member of the cluster: the membership, the elections and the operator
 * commands. Unlike the {@link Engine}, these parts need only the store, so that any other bean can inject {@link
 * HaCluster} without a cycle. Thread-safe.
 */
public final class ClusterParts implements AutoCloseable {

    final EngineSettings settings;
    final NodeIdentity identity;
    final Drains.DrainLimits drainLimits;
    final MasterRole role;
    final RoleReadiness readiness;

    /** Publishes the cluster events in order. */
    final ExecutorService eventThread = EngineThreads.newSerialExecutor("ha-events-");

    private final ExecutorService transitionThread = EngineThreads.newSerialExecutor("ha-duties-");

    /** Looked up lazily, because the engine depends on the masterships, and must react when they end. */
    private final Supplier<Engine> engine;

    private final ShutdownDeadline deadline;
    private final String name;
    private final ClusterState state;
    private final Coordination coordination;
    private final DeclarationGate store;
    private final ClusterEvents events;
    private final StoreMembership membership;
    private final MasterElection election;
    private final StoreGroups groups;
    private final CommandHandler commands;
    private final GroupCommandHandler groupCommands;

    /** A pending timeout keeps the timer's thread alive. A process at its limit of threads could not start that thread again. */
    private final Future<?> timerKeepAlive;

    /** @param connectWait how long the startup waits for the store */
    public ClusterParts(
            EngineSettings settings,
            String name,
            NodeIdentity identity,
            CoordinationStore sharedStore,
            Coordination coordination,
            Duration connectWait,
            ConfigurableApplicationContext context) {
        this.settings = settings;
        this.name = name;
        this.identity = identity;
        this.coordination = coordination;
        engine = SingletonSupplier.of(() -> context.getBean(Engine.class));
        deadline = context.getBean(ShutdownDeadline.class);
        drainLimits = new Drains.DrainLimits(
                ShutdownDeadline.drainTimeout(context.getEnvironment()), settings.electionWait());

        state = new ClusterState(identity.provisional(), eventThread);
        state.setStartupThread(Thread.currentThread());
        store = new DeclarationGate(sharedStore, state, this::placements, connectWait);
        events = new ClusterEvents(name, context, store.loop(), store.problems());
        state.addListener(events);
        role = new MasterRole(
                SingletonSupplier.of(this::roleCollaborators),
                new MastershipPublisher(),
                transitionThread,
                drainLimits);
        readiness = new RoleReadiness(context, state, () -> !settings.topology().hasBackups() || role.isActive());
        state.addListener(readiness);

        membership = new StoreMembership(store, state, identity::socket, () -> events.onRejoined(state.view()));
        election = new StoreElection(settings.election(), store, state, role);
        GroupRole groupRole = new GroupRole(
                () -> engine.get().executor(), () -> engine.get().components(), events, state, drainLimits);
        groups = new StoreGroups(
                store, state, election.mastership(), () -> placements().groups(), groupRole);
        commands = new StoreCommandHandler(store, state, settings.manualElection(), settings.electionWait());
        groupCommands = new StoreGroupCommandHandler(groups, name, settings.electionWait());
        timerKeepAlive = Timeouts.completeAfter(new CompletableFuture<Void>(), null, Long.MAX_VALUE / 2);
    }

    private Placements placements() {
        return engine.get()
                .tasks()
                .executable()
                .placements(Objects.requireNonNullElse(settings.partitions(), Map.of()))
                .withComponents(engine.get().components().groups());
    }

    private MasterRole.RoleCollaborators roleCollaborators() {
        return new MasterRole.RoleCollaborators(
                engine.get().executor(), election, commands, engine.get().components());
    }

    public String name() {
        return name;
    }

    public ClusterState state() {
        return state;
    }

    public Coordination coordination() {
        return coordination;
    }

    public DeclarationGate store() {
        return store;
    }

    public ClusterEvents events() {
        return events;
    }

    public StoreMembership membership() {
        return membership;
    }

    public MasterElection election() {
        return election;
    }

    public StoreGroups groups() {
        return groups;
    }

    public CommandHandler commands() {
        return commands;
    }

    public GroupCommandHandler groupCommands() {
        return groupCommands;
    }

    @Override
    public void close() {
        deadline.close(groups, "the groups");
        deadline.close(election, "the election");
        deadline.close(membership, "the membership");
        events.close();
        eventThread.shutdown();
        transitionThread.shutdown();
        readiness.close();
        timerKeepAlive.cancel(false);
    }

    /** Updates the readiness and notifies the application's listeners, on the event thread. */
    private final class MastershipPublisher implements MastershipListener {

        @Override
        public void onGained(long epoch) {
            eventThread.execute(() -> {
                readiness.update();
                events.onGained(epoch);
            });
        }

        @Override
        public void onLost(long epoch, String cause) {
            eventThread.execute(() -> {
                readiness.update();
                events.onLost(epoch, cause);
            });
        }

        /**
         * Updates the readiness at a planned change of master, so that traffic is refused before the
         * {@code @MasterOnly} beans stop.
         */
        @Override
        public CompletableFuture<?> onHandOver(long epoch, String cause) {
            return CompletableFuture.runAsync(readiness::update, eventThread);
        }
    }
}

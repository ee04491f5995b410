package org.hatask.internal.durable;

import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.TaskRegistry;

/**
 * Runs the rounds of {@link DeclaredSchedules}, and finds the task names of other application versions so that the rounds include their
 * schedules. Otherwise the schedule of a {@code @Scheduled} method that a new version has removed would never be stopped. One thread
 * does both and owns the fields.
 */
final class VersionMonitor {

    private static final int EARLY_ROUNDS = 8;
    private static final Duration ROUND_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(10);

    private final TaskStore store;
    private final TaskRegistry registry;
    private final ClusterState cluster;
    private final DeclaredSchedules declaredSchedules;
    private final Supplier<Set<String>> waitingNames;

    private boolean hasSearched;
    private boolean hasSearchedAsMember;

    /** The names that other members had at the last search. */
    private Set<String> otherNames = Set.of();

    /** @param waitingNames supplies the cached names of the waiting tasks */
    VersionMonitor(
            TaskStore store,
            TaskRegistry registry,
            ClusterState cluster,
            DeclaredSchedules declared,
            Supplier<Set<String>> waitingNames) {
        this.store = store;
        this.registry = registry;
        this.cluster = cluster;
        this.declaredSchedules = declared;
        this.waitingNames = waitingNames;
    }

    void start(ScheduledExecutorService scheduler, TaskStoreMonitor storeMonitor) {
        // The first round usually comes before the worker is registered, so the first second has several rounds.
        PeriodicJob rounds = new PeriodicJob("update declared schedules", this::runRound, scheduler, storeMonitor);
        rounds.scheduleEvery(ROUND_INTERVAL);
        for (int i = 1; i < EARLY_ROUNDS; i++) {
            scheduler.schedule(rounds::runSoon, ROUND_INTERVAL.toMillis() * i / EARLY_ROUNDS, TimeUnit.MILLISECONDS);
        }
        PeriodicJob searching = new PeriodicJob("compare application versions", this::search, scheduler, storeMonitor);
        searching.scheduleEvery(SEARCH_INTERVAL);
        cluster.addListener((before, after) -> {
            if (!before.members().equals(after.members())) {
                searching.runSoon();
            }
        });
    }

    private void runRound() {
        ClusterView view = cluster.view();
        if (!hasSearched || !hasSearchedAsMember && view.isJoined()) {
            store.waiting().forEach(variant -> declaredSchedules.track(Set.of(variant.task())));
            hasSearched = true;
            hasSearchedAsMember = view.isJoined();
        }
        declaredSchedules.reconcile();
    }

    private void search() {
        Set<String> currentNames = new HashSet<>();
        cluster.view().members().stream()
                .map(Node::tasks)
                .filter(Objects::nonNull)
                .forEach(tasks -> currentNames.addAll(tasks.keySet()));
        currentNames.removeIf(name -> registry.find(name).isPresent());
        Set<String> names = new HashSet<>(waitingNames.get());
        // The schedule of another member's task is read when the name appears, and again when the last member with that
        // name has left.
        currentNames.stream().filter(name -> !otherNames.contains(name)).forEach(names::add);
        otherNames.stream().filter(name -> !currentNames.contains(name)).forEach(names::add);
        declaredSchedules.track(names);
        otherNames = currentNames;
    }
}

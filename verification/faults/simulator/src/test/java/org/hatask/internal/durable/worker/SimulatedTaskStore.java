package org.hatask.internal.durable.worker;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.WorkerStore;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.springframework.util.ReflectionUtils;

/**
 * Simulates the tables that leases, recovery and one schedule use. A real database would be too slow for thousands of simulated hours.
 * The public methods are those of {@link DurableStore}, {@link WorkerStore}, {@link JournalStore} and {@link ScheduleStore}.
 */
final class SimulatedTaskStore {

    private final InstantSource clock;
    private final Map<String, Instant> leaseEnds = new TreeMap<>();
    private final Map<String, String> incarnations = new HashMap<>();
    private final Map<String, Instant> recoverAfter = new TreeMap<>();
    private final Map<String, TaskRecord> tasks = new LinkedHashMap<>();
    private final Map<String, Schedule> schedules = new TreeMap<>();
    private final Map<Method, Method> implementations = new HashMap<>();

    SimulatedTaskStore(InstantSource clock) {
        this.clock = clock;
    }

    /** Returns the store as one node sees it. */
    DurableStore connect(BooleanSupplier isConnected) {
        Class<?>[] types = {DurableStore.class, ScheduleStore.class, WorkerStore.class, JournalStore.class};
        return (DurableStore) Proxy.newProxyInstance(getClass().getClassLoader(), types, (proxy, method, arguments) -> {
            if (Set.of("schedules", "workers", "journal").contains(method.getName())) {
                return proxy;
            } else if (!isConnected.getAsBoolean()) {
                throw new StoreUnavailableException("cut off", null);
            }
            Method own = implementations.computeIfAbsent(
                    method,
                    any -> ReflectionUtils.findMethod(getClass(), method.getName(), method.getParameterTypes()));
            return own != null
                    ? own.invoke(this, arguments)
                    : InvocationHandler.invokeDefault(proxy, method, arguments);
        });
    }

    /** Lets every second attempt advance its checkpoint. */
    public Map<String, Long> advancingClaims(List<String> taskIds) {
        Map<String, Long> claims = new HashMap<>();
        taskIds.forEach(id -> claims.put(id, tasks.get(id).claimNo() / 2 * 2));
        return claims;
    }

    public Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.MILLIS);
    }

    public void register(String worker, String nodeId, String incarnation, Duration lease) {
        incarnations.put(worker, incarnation);
        leaseEnds.put(worker, now().plus(lease));
    }

    public RenewalResult renew(String worker, Duration lease, long renewals) {
        return leaseEnds.replace(worker, now().plus(lease)) != null ? RenewalResult.RENEWED : RenewalResult.ENDED;
    }

    public boolean hasExpiredLeases() {
        return leaseEnds.values().stream().anyMatch(end -> !end.isAfter(now()));
    }

    public void release(String worker) {
        leaseEnds.remove(worker);
    }

    public void expire(Instant latest) {
        leaseEnds.values().removeIf(end -> !end.isAfter(now()) && !now().isAfter(latest));
    }

    public boolean releaseNode(String incarnation, boolean hasDied) {
        List<String> workers = leaseEnds.keySet().stream()
                .filter(worker -> incarnations.get(worker).equals(incarnation))
                .toList();
        workers.forEach(worker -> recoverAfter.put(worker, leaseEnds.remove(worker)));
        recoverAfter
                .keySet()
                .removeIf(worker -> hasDied && incarnations.get(worker).equals(incarnation));
        return !workers.isEmpty();
    }

    public List<EndedWorker> endedWorkers() {
        return recoverAfter.entrySet().stream()
                .map(row -> new EndedWorker(row.getKey(), false, row.getValue().isAfter(now())))
                .toList();
    }

    public Set<String> incarnations() {
        return new TreeSet<>(leaseEnds.keySet().stream().map(incarnations::get).toList());
    }

    public Set<String> paused() {
        return Set.of();
    }

    public List<TaskRecord> find(Collection<String> ids) {
        return ids.stream().distinct().map(tasks::get).filter(Objects::nonNull).toList();
    }

    public List<TaskRecord> summaries(Collection<String> ids) {
        return find(ids);
    }

    public List<TaskRecord> abandoned(int atMost, Set<String> skipped) {
        return tasks.values().stream()
                .filter(task -> !skipped.contains(task.id()))
                .filter(task -> task.lease() != null
                        && !leaseEnds.containsKey(task.lease().worker()))
                .toList();
    }

    public List<TaskRecord> claim(ClaimRequest request) {
        List<TaskRecord> due = tasks.values().stream()
                .filter(task -> task.isDue(now())
                        && request.tasks().containsKey(task.task())
                        && leaseEnds.containsKey(request.holder().worker()))
                .toList();
        return due.stream()
                .map(task -> put(task.claimedBy(
                        request.holder(),
                        now(),
                        0,
                        request.tasks().get(task.task()).onNodeLoss())))
                .toList();
    }

    public List<TaskChange> change(
            Collection<String> ids,
            UnaryOperator<TaskRecord> rule,
            Function<TaskChange, Optional<TaskRecord>> handlers) {
        return ids.stream().flatMap(id -> change(id, rule).stream()).toList();
    }

    public Optional<TaskChange> change(String id, UnaryOperator<TaskRecord> rule) {
        TaskRecord before = tasks.get(id);
        TaskRecord after = before == null ? null : rule.apply(before);
        return after == before ? Optional.empty() : Optional.of(new TaskChange(before, put(after)));
    }

    private TaskRecord put(TaskRecord task) {
        tasks.put(task.id(), task);
        return tasks.get(task.id());
    }

    public void insert(Schedule schedule) {
        schedules.putIfAbsent(schedule.identity().task(), schedule);
    }

    private boolean write(ScheduleStore.Change change) {
        Schedule row = change.schedule();
        if (schedules.get(row.identity().task()).version() != row.version()
                || change.changedTasks().stream()
                        .anyMatch(task ->
                                !task.before().equals(tasks.get(task.before().id())))) {
            return false;
        }
        if (!change.newTasks().isEmpty()) {
            tasks.values().removeIf(task -> task.state() == TaskState.SUCCEEDED);
        }
        schedules.put(row.identity().task(), withNextVersion(row));
        Stream.concat(change.newTasks().stream(), change.changedTasks().stream().map(TaskChange::after))
                .forEach(this::put);
        return true;
    }

    public List<ScheduleStore.Change> updatePage(List<ScheduleStore.Change> changes) {
        return changes.stream().filter(this::write).toList();
    }

    public List<Schedule> findPage(List<Schedule.Identity> identities) {
        return identities.stream().flatMap(identity -> find(identity).stream()).toList();
    }

    private static Schedule withNextVersion(Schedule row) {
        return new Schedule(
                row.identity(),
                row.version() + 1,
                row.createdAt(),
                row.endedAt(),
                row.paused(),
                row.timetable(),
                row.declaredTimings(),
                row.misfire(),
                row.template(),
                row.declarations(),
                row.run(),
                row.history());
    }

    public Optional<Schedule> find(Schedule.Identity identity) {
        return Optional.ofNullable(schedules.get(identity.task()));
    }

    public List<Schedule> declared() {
        return List.copyOf(schedules.values());
    }

    public long declaredChecksum() {
        return schedules.values().stream()
                .mapToLong(row -> (row.identity() + " " + row.endedAt() + " " + row.declarations()).hashCode())
                .sum();
    }

    public List<Schedule> poll(Instant until, String afterRunId, int pageSize) {
        return declared();
    }
}

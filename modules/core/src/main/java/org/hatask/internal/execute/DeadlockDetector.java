package org.hatask.internal.execute;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Finds and ends deadlocks between a task and its caller. A task never runs on its caller's thread, so the task can
 * block on something that the waiting caller holds.
 *
 * <p>A task that waits for its caller's lock, or for a connection pool that waiting callers have exhausted, is stopped.
 * Tasks can also occupy all threads of a {@link FairPool} while their own calls wait in its queue. {@link Nesting}
 * prevents that, except for calls from helper threads that a task has started. The pool then gets extra threads.
 *
 * <p>Any thread may register a call. Only the watchdog thread of {@link TaskExecutor} calls {@link #check}.
 */
final class DeadlockDetector {

    /** The time between two checks. */
    static final Duration INTERVAL = Duration.ofMillis(500);

    private static final String HIKARI_SOURCE = "com.zaxxer.hikari.HikariDataSource";

    /** The public methods in which a thread waits for the work of another thread. */
    private static final Map<String, Set<String>> JOINS = Map.of(
            "java.util.concurrent.CompletableFuture", Set.of("get", "join"),
            "java.util.concurrent.FutureTask", Set.of("get"),
            "java.util.concurrent.ForkJoinTask", Set.of("get", "join", "invoke"),
            "java.lang.Thread", Set.of("join"),
            "reactor.core.publisher.Mono", Set.of("block", "blockOptional"),
            "reactor.core.publisher.Flux", Set.of("blockFirst", "blockLast"));

    /** The packages of HTTP clients, which also wait in the methods of {@link #JOINS}, but for the network. */
    private static final List<String> HTTP_CLIENTS =
            List.of("jdk.internal.net.http.", "org.springframework.http.client.");

    /**
     * A holder is a caller that holds a pooled connection while it waits for a task. If the caller of a blocked task is
     * not a holder on this node, a deadlock is not proven: the caller may hold a connection on another node, or the
     * holders may just wait for slow tasks. Such a task fails only after the pool was exhausted for this many checks.
     */
    private static final int UNPROVEN_CHECKS = 6;

    /** An unfinished call that this node has made, other than of a durable task. */
    private static final class OpenCall {

        private final Thread caller = Thread.currentThread();
        private final List<Object> resources;

        OpenCall(List<Object> resources) {
            this.resources = resources;
        }
    }

    private final Set<OpenCall> openCalls = ConcurrentHashMap.newKeySet();

    private final boolean virtualThreads;

    /** The calls that were open at the previous check. */
    private Set<OpenCall> previousCalls = Set.of();

    /** The calls that held all connections of a pool at the previous check. */
    private Set<OpenCall> previousHolders = Set.of();

    /** The number of consecutive checks that found these holders again. */
    private int stalledChecks;

    /**
     * Positive for a few checks after a deadlock. The next callers in the queue of the connection pool usually cause
     * the same deadlock, so their tasks are stopped without waiting for {@link #UNPROVEN_CHECKS}.
     */
    private int remainingAlertChecks;

    DeadlockDetector(boolean virtualThreads) {
        this.virtualThreads = virtualThreads;
    }

    /**
     * Registers a call of the current thread.
     *
     * @param resources the objects, such as data sources, for which Spring has bound a connection to the thread
     * @return the action to run when the call has finished
     */
    Runnable register(List<Object> resources) {
        OpenCall call = new OpenCall(resources);
        openCalls.add(call);
        return () -> openCalls.remove(call);
    }

    void check(Collection<RunningAttempt> running, Collection<FairPool> pools) {
        if (openCalls.isEmpty()) {
            previousCalls = Set.of();
            return;
        }
        running.forEach(DeadlockDetector::checkLock);
        checkConnections(running);
        // A task that waits for a call of its helper thread leaves that call open from one check to the next.
        boolean callIsStuck = previousCalls.stream().anyMatch(openCalls::contains);
        previousCalls = Set.copyOf(openCalls);
        pools.forEach(pool -> pool.startBeyondLimit(thread -> callIsStuck && isJoining(thread)));
    }

    @SuppressWarnings("deprecation") // Thread.threadId() needs Java 19.
    private static void checkLock(RunningAttempt attempt) {
        Thread thread = attempt.thread();
        if (thread == null
                || attempt.stopReason() != null
                || attempt.blockedCallers().isEmpty()
                || attempt.runningFor().compareTo(INTERVAL) < 0) {
            return;
        }
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.getId());
        // A wait with a timeout ends by itself, so it is not a deadlock.
        if (info != null
                && info.getThreadState() != Thread.State.TIMED_WAITING
                && attempt.blockedCallers().stream().anyMatch(caller -> caller.getId() == info.getLockOwnerId())) {
            attempt.stopDeadlocked(
                    "the task waits for the lock " + info.getLockName() + ", which its caller holds on thread "
                            + info.getLockOwnerName()
                            + ". A task never runs on its caller's thread. Call the task outside the lock, and not while"
                            + " Spring creates a bean.");
            attempt.lockCycle().complete(null);
        }
    }

    private void checkConnections(Collection<RunningAttempt> running) {
        Set<OpenCall> earlierHolders = previousHolders;
        Set<OpenCall> holders = holdersOfExhaustedPools();
        previousHolders = holders;
        stalledChecks = holders.isEmpty() || !holders.equals(earlierHolders) ? 0 : stalledChecks + 1;
        remainingAlertChecks = Math.max(0, remainingAlertChecks - 1);
        if (stalledChecks == 0) {
            return;
        }
        List<Thread> holderThreads = holders.stream().map(call -> call.caller).toList();
        for (RunningAttempt attempt : running) {
            Thread thread = attempt.thread();
            boolean mayBlockHolder =
                    (stalledChecks >= UNPROVEN_CHECKS || remainingAlertChecks > 0) && !attempt.isDurable()
                            || attempt.blockedCallers().stream().anyMatch(holderThreads::contains);
            if (thread != null && mayBlockHolder && isWaitingForConnection(thread)) {
                remainingAlertChecks = UNPROVEN_CHECKS;
                attempt.stopDeadlocked(
                        "the task waits for a database connection, and all connections of the pool are held by"
                                + " callers that wait for tasks. Call tasks outside transactions and set"
                                + " spring.jpa.open-in-view=false, or make the pool larger than the number of such callers.");
                if (virtualThreads) {
                    // HikariCP can spin forever if a connection is returned while interrupted virtual threads still
                    // count as waiting.
                    return;
                }
            }
        }
    }

    /** Returns the calls whose waiting callers together hold every connection of a pool. */
    private Set<OpenCall> holdersOfExhaustedPools() {
        Map<Object, Set<OpenCall>> byResource = new HashMap<>();
        for (OpenCall call : openCalls) {
            call.resources.forEach(
                    key -> byResource.computeIfAbsent(key, k -> new HashSet<>()).add(call));
        }
        Set<OpenCall> holders = new HashSet<>();
        byResource.forEach((resource, resourceHolders) -> {
            Integer size = poolSize(resource);
            if (size != null
                    && resourceHolders.size() >= size
                    && resourceHolders.stream()
                                    .map(call -> call.caller)
                                    .distinct()
                                    .filter(DeadlockDetector::isJoining)
                                    .count()
                            >= size) {
                holders.addAll(resourceHolders);
            }
        });
        return holders;
    }

    /** Returns the size of a HikariCP pool, Spring Boot's default; null for any other resource. */
    private static @Nullable Integer poolSize(Object resource) {
        try {
            // With open-in-view, an entity manager keeps its connection outside transactions. Its key is the factory.
            Method dataSourceGetter = resource instanceof DataSource
                    ? null
                    : ClassUtils.getMethodIfAvailable(resource.getClass(), "getDataSource");
            Object pool = dataSourceGetter == null ? resource : dataSourceGetter.invoke(resource);
            Class<?> hikari =
                    ClassUtils.forName(HIKARI_SOURCE, resource.getClass().getClassLoader());
            return pool instanceof DataSource source && source.isWrapperFor(hikari)
                    ? (Integer) hikari.getMethod("getMaximumPoolSize").invoke(source.unwrap(hikari))
                    : null;
        } catch (ReflectiveOperationException | SQLException | RuntimeException e) {
            return null;
        }
    }

    private static boolean isWaitingForConnection(Thread thread) {
        return isParked(thread)
                && Arrays.stream(thread.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(HIKARI_SOURCE)
                                && frame.getMethodName().equals("getConnection"));
    }

    /** Returns whether the thread waits for the work of another thread, and not for the response to an HTTP request. */
    static boolean isJoining(Thread thread) {
        if (!isParked(thread)) {
            return false;
        }
        List<StackTraceElement> stack = List.of(thread.getStackTrace());
        return stack.stream().anyMatch(frame -> JOINS.getOrDefault(frame.getClassName(), Set.of())
                        .contains(frame.getMethodName()))
                && stack.stream().noneMatch(frame -> HTTP_CLIENTS.stream().anyMatch(frame.getClassName()::startsWith));
    }

    private static boolean isParked(Thread thread) {
        Thread.State state = thread.getState();
        return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
    }
}

package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.hatask.HaTaskRejectedException;
import org.hatask.NoNodeAvailableException;
import org.hatask.TaskContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Schedulers;

/**
 * Limits the memory that this node's waiting calls hold, by making the calling threads wait. A call counts until its method starts on this
 * node. A call on another node counts until it returns, because the caller cannot see whether it waits there.
 *
 * <p>The calls of one task and one depth of nesting share an <em>account</em>. An empty account always admits a call, so a call never
 * depends on the progress of another task, or of its own parent. Each account leaves a part of the memory to the others.
 *
 * <p>Thread-safe. The monitor guards the waiters, and is not used while no thread waits.
 */
final class CallMemory {

    /** The estimate for a waiting call without arguments: its execution, its futures and its timer. */
    private static final long BYTES_PER_CALL = 2048;

    /** Is reserved until a task's first arguments are serialized, because many threads may make their first call at once. */
    private static final long FIRST_ESTIMATE = 1 << 20;

    /** An account may hold this many times the free memory, so a single account gets nine tenths of the limit. */
    private static final int SHARE = 9;

    /** How much the callbacks of one call may reserve without waiting. A blocked thread would cost more. */
    private static final long BYTES_PER_CALLBACK = 32 << 10;

    private final long limit;
    private final BooleanSupplier isStartupThread;
    private final AtomicLong total = new AtomicLong();
    private final Map<Key, Account> accounts = new ConcurrentHashMap<>();
    private final ScopedValue<Completion> currentCompletion = ScopedValue.newInstance();
    private final Set<Account> accountsWithWaiters = new LinkedHashSet<>();
    private volatile boolean hasWaiters;
    private boolean closed;

    private record Key(String task, int depth) {}

    private static final class Account {
        final AtomicLong bytes = new AtomicLong();
        final Set<Waiter> waiters = new LinkedHashSet<>();
        volatile boolean hasWaiters;

        /** The size of the latest call, which is the estimate for the next one. */
        volatile long lastSize = FIRST_ESTIMATE;
    }

    /** The completion of a call's future, during which the current thread runs the callbacks of the application. */
    private static final class Completion {
        final Account account;
        long allowance = BYTES_PER_CALLBACK;

        Completion(Account account) {
            this.account = account;
        }

        /** Is synchronized, because the threads that a callback forks in a {@code StructuredTaskScope} share the allowance. */
        synchronized boolean tryUse(long bytes) {
            if (allowance < bytes) {
                return false;
            }
            allowance -= bytes;
            return true;
        }
    }

    /** @param limit in bytes */
    CallMemory(long limit, BooleanSupplier isStartupThread) {
        this.limit = limit;
        this.isStartupThread = isStartupThread;
    }

    /**
     * Reserves an estimate for a new call, and waits if necessary. The wait comes before the serialization of the arguments, so that a
     * waiting thread holds no copy.
     *
     * @throws HaTaskRejectedException if the call has timed out, or if the current thread must not block
     * @throws CancellationException if the thread is interrupted during the wait
     * @throws NoNodeAvailableException if this node has stopped
     */
    Reservation reserve(TaskDefinition task, String taskId, int depth) {
        Account own = accounts.computeIfAbsent(new Key(task.name(), depth), key -> new Account());
        boolean mayBlock = !Schedulers.isInNonBlockingThread();
        // Event loops are few, and their estimates must not make each other's calls fail.
        long estimate = mayBlock ? own.lastSize : BYTES_PER_CALL;
        if ((!own.hasWaiters && admits(own)) || wouldWaitForItself(task)) {
            return charge(own, own, estimate);
        }
        // The call of a callback may use the account of the finished call. That slows down the thread that starts the
        // chains.
        // Otherwise each chain would block one more callback thread.
        Completion completion = currentCompletion.isBound() ? currentCompletion.get() : null;
        if (completion != null && completion.tryUse(estimate)) {
            return charge(own, completion.account, estimate);
        }
        if (!mayBlock) {
            throw rejection(
                    task,
                    taskId,
                    "the non-blocking thread " + Thread.currentThread().getName() + " must not wait for memory",
                    "call the task on another thread, for example with subscribeOn(Schedulers.boundedElastic())");
        }
        return await(task, taskId, completion == null ? List.of(own) : List.of(own, completion.account));
    }

    private boolean admits(Account account) {
        long bytes = account.bytes.get();
        return bytes <= 0 || bytes / SHARE < limit - total.get();
    }

    /** Returns whether the waiting calls may need the current thread to continue: to end the startup, or to free a slot or a key. */
    private boolean wouldWaitForItself(TaskDefinition task) {
        return isStartupThread.getAsBoolean()
                || ((task.flow().slots() > 0 || task.flow().isOrdered())
                        && TaskContext.find()
                                .filter(caller -> caller.task().equals(task.name()))
                                .isPresent());
    }

    private Reservation await(TaskDefinition task, String taskId, List<Account> usable) {
        Duration timeout = task.direct().timeout();
        Duration atMost = Durations.min(
                timeout, TaskContext.find().map(TaskContext::remaining).orElse(timeout));
        long start = System.nanoTime();
        Waiter waiter = new Waiter(usable, start + atMost.toNanos());
        enqueue(waiter);
        boolean isStopped;
        Reservation reservation;
        try {
            ForkJoinPool.managedBlock(waiter);
        } catch (RejectedExecutionException e) {
            waiter.block(); // The pool of the current thread has no further spare thread.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            synchronized (this) {
                dequeue(waiter);
                reservation = waiter.reservation;
                isStopped = closed;
            }
        }
        Duration waited = Duration.ofNanos(System.nanoTime() - start);
        if (reservation != null) {
            reservation.waited = waited;
            return reservation;
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new CancellationException("The caller of task " + task + " was interrupted while waiting for memory");
        }
        if (isStopped) {
            throw new NoNodeAvailableException(
                    "Task " + task + " (" + taskId + ") was not executed: this node has stopped.", task.name(), taskId);
        }
        throw rejection(
                task,
                taskId,
                "no memory became free within " + Durations.format(waited),
                "add nodes, or raise the task's timeout or its slots");
    }

    private HaTaskRejectedException rejection(TaskDefinition task, String taskId, String reason, String remedy) {
        return new HaTaskRejectedException(
                "Task " + task + " (" + taskId + ") was not executed: the waiting calls of this node hold "
                        + (total.get() >> 20) + " MB, their limit is an eighth of the heap, and " + reason
                        + ". Make fewer calls at a time, pass smaller arguments, or " + remedy + ".",
                task.name(),
                taskId);
    }

    private synchronized void enqueue(Waiter waiter) {
        if (closed) {
            waiter.signal.countDown();
            return;
        }
        for (Account account : waiter.usable) {
            account.waiters.add(waiter);
            account.hasWaiters = true;
            accountsWithWaiters.add(account);
        }
        hasWaiters = true;
        admitWaiters(); // Memory may have become free before the flag was set.
    }

    private void dequeue(Waiter waiter) {
        for (Account account : waiter.usable) {
            account.waiters.remove(waiter);
            if (account.waiters.isEmpty()) {
                account.hasWaiters = false;
                accountsWithWaiters.remove(account);
            }
        }
        hasWaiters = !accountsWithWaiters.isEmpty();
    }

    private synchronized void admitWaiters() {
        for (Account account : List.copyOf(accountsWithWaiters)) {
            while (account.hasWaiters && admits(account)) {
                Waiter first = account.waiters.iterator().next();
                Account own = first.usable.get(0);
                first.reservation = charge(own, account, own.lastSize);
                dequeue(first);
                first.signal.countDown();
            }
        }
    }

    private Reservation charge(Account own, Account charged, long bytes) {
        Reservation reservation = new Reservation(own, charged, bytes);
        add(charged, bytes);
        return reservation;
    }

    private void add(Account account, long bytes) {
        account.bytes.addAndGet(bytes);
        total.addAndGet(bytes);
        if (bytes < 0 && hasWaiters) {
            admitWaiters();
        }
    }

    /** Ends all waits, and prevents later ones. */
    synchronized void close() {
        closed = true;
        accountsWithWaiters.forEach(account -> account.waiters.forEach(waiter -> waiter.signal.countDown()));
    }

    /** A waiting thread. A {@link ForkJoinPool} replaces it meanwhile, because the running tasks may need that pool too. */
    private static final class Waiter implements ForkJoinPool.ManagedBlocker {

        /** The accounts that may admit the call, starting with its own. */
        final List<Account> usable;

        final long deadline;
        final CountDownLatch signal = new CountDownLatch(1);

        @Nullable
        Reservation reservation;

        Waiter(List<Account> usable, long deadline) {
            this.usable = usable;
            this.deadline = deadline;
        }

        @Override
        public boolean block() {
            try {
                signal.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return true;
        }

        @Override
        public boolean isReleasable() {
            return signal.getCount() == 0;
        }
    }

    private enum State {
        WAITING,
        RUNNING,
        CLOSED
    }

    /** The memory of one call, which counts while the call is waiting. Must be closed, and may be closed repeatedly. */
    final class Reservation {

        private final Account own;
        private final Account charged;
        private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

        /** Changes only before the call starts. */
        private long bytes;

        private Duration waited = Duration.ZERO;

        private Reservation(Account own, Account charged, long bytes) {
            this.own = own;
            this.charged = charged;
            this.bytes = bytes;
        }

        Duration waited() {
            return waited;
        }

        /** Replaces the estimate, before the call starts. Sizes are whole kibibytes, so that the estimate is mostly exact. */
        void resize(long bytesOfValues) {
            long size = BYTES_PER_CALL + bytesOfValues / 1024 * 1024;
            if (own.lastSize != size) {
                own.lastSize = size;
            }
            long difference = size - bytes;
            if (difference != 0) {
                bytes = size;
                add(charged, difference);
            }
        }

        /** Stops counting the call, because its method starts on this node. */
        void onLocalStart() {
            if (state.compareAndSet(State.WAITING, State.RUNNING)) {
                add(charged, -bytes);
            }
        }

        /** Counts the call again if an attempt has ended without ending the call. A retry never waits for memory. */
        void onWait() {
            if (state.get() == State.RUNNING && state.compareAndSet(State.RUNNING, State.WAITING)) {
                add(charged, bytes);
            }
        }

        void close() {
            if (state.getAndSet(State.CLOSED) == State.WAITING) {
                add(charged, -bytes);
            }
        }

        /** Closes this reservation, and then completes the call's future, whose callbacks may block or make further calls. */
        boolean closeAndComplete(BooleanSupplier completion) {
            close();
            return ScopedValue.where(currentCompletion, new Completion(charged)).call(completion::getAsBoolean);
        }
    }
}

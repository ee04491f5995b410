package org.hatask.internal.execute.pool;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * Runs the calls of one task in simulated time, under a real {@link Throttle} and {@link WaitLimit}. A call first waits for a partner, if
 * need be with a connection of a pool, and then computes. The computing calls share the processors equally.
 */
final class SimulatedNode {

    private static final long MILLISECOND = 1_000_000;
    private static final int ROUND_MILLIS = 50;

    /** The milliseconds that a call needs. */
    record Work(double waits, double computes) {}

    static final class Call {

        final Work work;
        final int arrived;
        int started = -1;
        int succeeded = -1;
        private boolean isLate;
        private double waited;
        private double computed;
        private int computingRounds;
        private long returnsAtStart;

        Call(Work work, int arrived) {
            this.work = work;
            this.arrived = arrived;
        }

        private boolean computes() {
            return waited >= work.waits() && computed < work.computes();
        }
    }

    final List<Call> calls = new ArrayList<>();
    int timeouts;
    int mostRunning;
    boolean hasHadLimit;

    /** How many calls can wait for the partner at once. */
    int connections = Integer.MAX_VALUE;

    /** Whether the partner responds, given the number of running calls. */
    IntPredicate responds = _ -> true;

    int threads = 200;
    boolean isThrottled = true;
    boolean ignoresInterrupts;

    private final int processors;
    private final int timeout;
    private final boolean isAsync;
    private final Throttle throttle;
    private final WaitLimit waitLimit = new WaitLimit();
    private final Random random = new Random(1);
    private final Deque<Call> queue = new ArrayDeque<>();
    private final List<Call> running = new ArrayList<>();
    private final List<Call> abandoned = new ArrayList<>();
    private int now;

    SimulatedNode(int processors, int timeoutMillis) {
        this(processors, timeoutMillis, false);
    }

    /** @param isAsync whether the calls return futures, whose work goes on after a timeout */
    SimulatedNode(int processors, int timeoutMillis, boolean isAsync) {
        this.isAsync = isAsync;
        this.processors = processors;
        this.timeout = timeoutMillis;
        this.throttle = new Throttle(processors, isAsync, 0);
    }

    Call call(Work work) {
        Call call = new Call(work, now);
        calls.add(call);
        queue.add(call);
        return call;
    }

    /** Lets calls arrive at random times, and returns those calls. */
    List<Call> load(int millis, double perSecond, Function<Random, Work> work) {
        int first = calls.size();
        double next = now + random.nextExponential() * 1000 / perSecond;
        for (int end = now + millis; now < end; step()) {
            for (; next <= now; next += random.nextExponential() * 1000 / perSecond) {
                call(work.apply(random));
            }
        }
        return List.copyOf(calls.subList(first, calls.size()));
    }

    void pass(int millis) {
        for (int end = now + millis; now < end; ) {
            step();
        }
    }

    void finish() {
        while (!queue.isEmpty() || !running.isEmpty()) {
            step();
        }
    }

    static long successes(List<Call> calls) {
        return calls.stream().filter(call -> call.succeeded >= 0).count();
    }

    private void step() {
        startCalls();
        now++;
        double share = Math.min(
                1, (double) processors / running.stream().filter(Call::computes).count());
        int free = responds.test(running.size()) ? connections : 0;
        for (Call call : abandoned) {
            call.waited += free-- > 0 ? 1 : 0;
        }
        abandoned.removeIf(call -> call.waited >= call.work.waits());
        for (Call call : running) {
            if (call.computes()) {
                call.computed += share;
            } else if (free-- > 0) {
                call.waited++;
            }
        }
        running.removeIf(this::tryEnd);
        if (now % ROUND_MILLIS == 0) {
            watch();
        }
    }

    private void startCalls() {
        while (!queue.isEmpty() && running.size() < threads && (!isThrottled || throttle.room(false) > 0)) {
            Call call = queue.removeFirst();
            if (call.arrived == now || !hasWaitedTooLong(call)) {
                call.started = now;
                call.returnsAtStart = throttle.onStart(false);
                running.add(call);
            }
        }
        mostRunning = Math.max(mostRunning, running.size());
    }

    private boolean hasWaitedTooLong(Call call) {
        return waitLimit.isReached("task", nanos(call.arrived), nanos(call.arrived + timeout), nanos(now));
    }

    private boolean tryEnd(Call call) {
        boolean isDone = call.waited >= call.work.waits() && call.computed >= call.work.computes();
        if (isDone) {
            call.succeeded = call.isLate ? -1 : now;
            throttle.onReturn(nanos(call.started), nanos(timeout), call.isLate, nanos(now));
        } else if (!call.isLate && now - call.arrived >= timeout) {
            call.isLate = true;
            timeouts++;
            throttle.onTimeout(nanos(call.started), call.returnsAtStart, nanos(timeout), nanos(now));
        }
        if (!isDone && (!call.isLate || ignoresInterrupts)) {
            return false;
        }
        if (!isDone && isAsync) {
            abandoned.add(call);
        }
        waitLimit.recordRun("task", nanos(now - call.started), nanos(now));
        throttle.onEnd(false);
        return true;
    }

    private void watch() {
        queue.removeIf(this::hasWaitedTooLong);
        queue.forEach(_ -> throttle.observeQueued());
        for (Call call : running) {
            call.computingRounds = call.computes() && !throttle.isQuiet() ? call.computingRounds + 1 : 0;
            throttle.observeRunning(call.computingRounds, nanos(now - call.started), nanos(timeout));
        }
        throttle.endRound(nanos(now));
        hasHadLimit |= throttle.hasLimit();
    }

    private static long nanos(int millis) {
        return millis * MILLISECOND;
    }
}

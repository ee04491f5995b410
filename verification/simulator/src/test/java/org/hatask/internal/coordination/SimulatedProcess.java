package org.hatask.internal.coordination;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;

/** A process with one thread and clocks of its own, which can be stopped and continued at any moment, or die. */
public final class SimulatedProcess implements Loop {

    private static final Duration LONGEST_TASK = Duration.ofMillis(2);

    private final Simulation simulation;

    /** How fast its clocks run. Within what the lease allows for. */
    private final double rate;

    private final long monotonicZero;
    private final long wallZero;
    private final Deque<Runnable> held = new ArrayDeque<>();
    private long lastTask;
    private boolean paused;
    private boolean dead;

    SimulatedProcess(Simulation simulation) {
        this.simulation = simulation;
        this.rate = 0.97 + 0.06 * simulation.random.nextDouble();
        this.monotonicZero = simulation.random.nextLong();
        this.wallZero = Duration.ofHours(simulation.random.nextInt(48)).toNanos();
    }

    /** Something reaches it: at once, when it is continued, or never. */
    public void reach(Runnable what) {
        if (dead) {
            return;
        }
        if (paused) {
            held.add(what);
        } else {
            what.run();
        }
    }

    void pause() {
        paused = true;
    }

    void resume() {
        paused = false;
        while (!paused && !held.isEmpty()) {
            Runnable next = held.remove();
            simulation.at(simulation.now(), () -> reach(next));
        }
    }

    void kill() {
        dead = true;
        held.clear();
    }

    public boolean isDead() {
        return dead;
    }

    public boolean isRunning() {
        return !dead && !paused;
    }

    /** In the order in which they came, each after a moment. */
    @Override
    public void execute(Runnable task) {
        long moment = (long) (simulation.random.nextDouble() * simulation.random.nextDouble() * LONGEST_TASK.toNanos());
        lastTask = Math.max(lastTask, simulation.now() + moment);
        simulation.at(lastTask, () -> reach(task));
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        long nanos = Math.max(0, (long) (delay.toNanos() / rate));
        simulation.at(simulation.now() + nanos, () -> reach(() -> execute(task)));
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
        return monotonicZero + (long) (simulation.now() * rate);
    }

    @Override
    public Instant now() {
        return Instant.ofEpochSecond(1_000_000, wallZero + (long) (simulation.now() * rate));
    }

    public Clock clock() {
        InstantSource time = this::now;
        return time.withZone(ZoneOffset.UTC);
    }
}

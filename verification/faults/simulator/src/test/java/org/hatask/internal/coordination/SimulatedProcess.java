package org.hatask.internal.coordination;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;
import org.hatask.internal.coordination.store.Loop;

/** A simulated process with one thread and its own clocks. The process can be paused, resumed or killed at any moment. */
public final class SimulatedProcess implements Loop {

    private static final Duration LONGEST_TASK = Duration.ofMillis(2);

    private final Simulation simulation;

    /** The speed of the clocks, within the drift that the lease tolerates. */
    private final double rate;

    private final long monotonicZero;
    private final long wallZero;
    private final Deque<Runnable> held = new ArrayDeque<>();
    private long lastTask;
    private boolean paused;
    private boolean dead;

    public SimulatedProcess(Simulation simulation) {
        this.simulation = simulation;
        this.rate = 0.97 + 0.06 * simulation.random.nextDouble();
        this.monotonicZero = simulation.random.nextLong();
        this.wallZero = Duration.ofHours(simulation.random.nextInt(48)).toNanos();
    }

    /** Delivers an event: immediately, after a pause has ended, or never if the process is dead. */
    public void deliver(Runnable action) {
        if (dead) {
            return;
        }
        if (paused) {
            held.add(action);
        } else {
            action.run();
        }
    }

    void pause() {
        paused = true;
    }

    void resume() {
        paused = false;
        while (!paused && !held.isEmpty()) {
            Runnable next = held.remove();
            simulation.at(simulation.now(), () -> deliver(next));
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

    /** Runs tasks in submission order, each after a short random delay. */
    @Override
    public void execute(Runnable task) {
        long moment = (long) (simulation.random.nextDouble() * simulation.random.nextDouble() * LONGEST_TASK.toNanos());
        lastTask = Math.max(lastTask, simulation.now() + moment);
        simulation.at(lastTask, () -> deliver(task));
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        long nanos = Math.max(0, (long) (delay.toNanos() / rate));
        simulation.at(simulation.now() + nanos, () -> deliver(() -> execute(task)));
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

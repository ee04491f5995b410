package org.hatask.annotations;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.hatask.TaskContext;

/** Controls and records the runs of a task's method. The task receives the id of the probe as its argument. */
final class Probe {

    enum Behaviour {
        SUCCEED,
        FAIL,
        FAIL_ONCE,
        BLOCK
    }

    record Run(TaskContext context, Thread thread) {}

    private static final Map<String, Probe> PROBES = new ConcurrentHashMap<>();

    final String id = UUID.randomUUID().toString();
    final List<Run> runs = new CopyOnWriteArrayList<>();

    /** The fallbacks, aspects and handlers that ran. */
    final List<String> notes = new CopyOnWriteArrayList<>();

    final CountDownLatch release = new CountDownLatch(1);
    private final Behaviour behaviour;

    Probe(Behaviour behaviour) {
        this.behaviour = behaviour;
        PROBES.put(id, this);
    }

    static void run(String id) throws InterruptedException {
        Probe probe = PROBES.get(id);
        probe.runs.add(new Run(TaskContext.current(), Thread.currentThread()));
        if (probe.behaviour == Behaviour.BLOCK) {
            probe.release.await();
        } else if (probe.behaviour == Behaviour.FAIL
                || probe.behaviour == Behaviour.FAIL_ONCE && probe.runs.size() == 1) {
            throw new IllegalStateException("planned failure");
        }
    }

    static void note(Object id, String note) {
        PROBES.get(id).notes.add(note);
    }

    Run awaitRun() {
        eventually(() -> !runs.isEmpty());
        return runs.get(0);
    }

    /** Waits until the first attempt has returned from all advice. */
    void awaitReturn() {
        Thread thread = awaitRun().thread();
        eventually(() -> Arrays.stream(thread.getStackTrace())
                .noneMatch(frame -> frame.getClassName().endsWith(".TaskInvoker")));
    }

    static void eventually(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }
}

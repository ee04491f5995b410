package org.hatask.campaign.app;

import jakarta.annotation.PreDestroy;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.HaException;
import org.hatask.campaign.check.LedgerAudit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Runs the threads that call the tasks. Each thread makes one call at a time and records the result. */
@Component
class Callers {

    private static final int KEYS = 100;
    private static final Logger log = LoggerFactory.getLogger(Callers.class);

    private final Tasks tasks;
    private final Ledger ledger;
    private final EventLog events;
    private final NodeSettings settings;
    private final String node;
    private final AtomicInteger callsInProgress = new AtomicInteger();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** A call of any task method. */
    private interface Call {
        void make(String id) throws Throwable;
    }

    Callers(Tasks tasks, Ledger ledger, EventLog events, NodeSettings settings, @Value("${ha.node.id}") String node) {
        this.tasks = tasks;
        this.ledger = ledger;
        this.events = events;
        this.settings = settings;
        this.node = node;
    }

    @EventListener(ApplicationReadyEvent.class)
    void start() {
        Thread pulse = new Thread(this::recordHeartbeats, "heartbeat");
        pulse.setDaemon(true);
        pulse.start();
        Thread accounts = new Thread(this::openAccounts, "accounts");
        accounts.setDaemon(true);
        accounts.start();
        for (int i = 0; i < settings.callers(); i++) {
            int caller = i;
            Thread thread = new Thread(() -> callLoop(caller), "caller-" + i);
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Stops making new calls. */
    @PreDestroy
    void stop() {
        stopped.countDown();
    }

    int callsInProgress() {
        return callsInProgress.get();
    }

    /** Records an {@code alive} event every 50 ms. Gaps between these events show when the process was paused or had no CPU. */
    private void recordHeartbeats() {
        try {
            do {
                events.record("alive");
            } while (!new CountDownLatch(1).await(50, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void openAccounts() {
        LedgerAudit.Kind[] kinds = LedgerAudit.Kind.values();
        try {
            for (int number = 0; !stopped.await(1, TimeUnit.SECONDS); number++) {
                String account = node + "-" + ProcessHandle.current().pid() + "-" + number;
                callsInProgress.incrementAndGet();
                try {
                    ledger.open(account, kinds[number % kinds.length]);
                } catch (RuntimeException e) {
                    // The account and its tasks commit together, so the audit holds for either outcome.
                    log.info("Opening account {} failed or has an unknown outcome: {}", account, e.toString());
                }
                callsInProgress.decrementAndGet();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void callLoop(int caller) {
        Random random = new Random(settings.seed() * 31 + caller);
        String prefix = node + "-" + ProcessHandle.current().pid() + "-" + caller + "-";
        try {
            for (int number = 0; !stopped.await(random.nextInt(20, 120), TimeUnit.MILLISECONDS); number++) {
                String id = prefix + number;
                int roll = random.nextInt(100);
                if (roll < 30) {
                    call("write", id, tasks::write);
                } else if (roll < 50) {
                    int key = random.nextInt(KEYS);
                    call("write-key", id, write -> tasks.writeKey(key, write));
                } else if (roll < 60) {
                    call("hold", id, tasks::hold);
                } else if (roll < 75) {
                    call("once", id, tasks::once);
                } else if (roll < 85) {
                    call("once-worker", id, tasks::onceWorker);
                } else {
                    call("again", id, tasks::again);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void call(String task, String id, Call call) {
        callsInProgress.incrementAndGet();
        events.record("call", id, task);
        String result;
        try {
            call.make(id);
            result = "ok";
        } catch (HaException | RegisterException | FullDisk.DiskFullException e) {
            result = e.getClass().getSimpleName();
        } catch (InterruptedException e) {
            // The task methods declare this exception, so it counts as their own error.
            result = "InterruptedException";
        } catch (Throwable e) {
            result = "untyped:" + e;
        }
        events.record("return", id, result);
        callsInProgress.decrementAndGet();
    }
}

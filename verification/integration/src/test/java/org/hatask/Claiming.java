package org.hatask;

import static org.awaitility.Awaitility.await;

import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.internal.durable.FlakyStore.NetworkState;

/** What becomes of the claims of a node that looks for durable tasks again and again. */
final class Claiming {

    private Claiming() {}

    /** Returns at the node's next claim: one that was on its way already could still take what is submitted now. */
    static void set(FlakyStore store, NetworkState line) {
        AtomicInteger claims = new AtomicInteger();
        store.set(line, method -> method.equals("claim") && claims.incrementAndGet() > 0);
        int before = claims.get();
        await().until(() -> claims.get() > before);
    }
}

package org.hatask.internal.actuator.alert;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.LongSupplier;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;

/** Posts the due alerts on a thread of its own, so that a webhook that hangs delays nothing else. */
public final class AlertSender implements EngineLifecycle {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final @Nullable Webhook webhook;
    private final AlertFormat format;
    private final ClusterState cluster;
    private final Runnable publishSelf;
    private final LongSupplier nanoTime;
    private final AlertQueue queue;
    private final ThreadPoolExecutor thread = new GuardedScheduler(1, EngineThreads.numbered("ha-alerts-"));

    /** Null unless this sender is running. */
    private volatile @Nullable HttpClient http;

    /** Owned by the caller of {@link #onStatus}. */
    private @Nullable Future<?> lastCheck;

    /**
     * Whether the chat has refused a message since it last accepted one. A chat may refuse a quoted link or word each time, which would
     * block all alerts. Owned by the sender's thread.
     */
    private boolean wasRefused;

    /**
     * @param webhook null to send nothing, and to start no thread
     * @param publishSelf writes this node's member record from the cluster state
     */
    public AlertSender(
            @Nullable Webhook webhook,
            AlertFormat format,
            ClusterState cluster,
            Runnable publishSelf,
            LongSupplier nanoTime) {
        this.webhook = webhook;
        this.format = format;
        this.cluster = cluster;
        this.publishSelf = publishSelf;
        this.nanoTime = nanoTime;
        this.queue = new AlertQueue(nanoTime.getAsLong());
        thread.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    }

    @Override
    public void start() {
        if (webhook != null) {
            http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        }
    }

    /** Passes the status to the sender's thread, unless that thread is still posting. Does not block. */
    public void onStatus(Status status) {
        HttpClient client = http;
        if (webhook != null && client != null && (lastCheck == null || lastCheck.isDone())) {
            lastCheck = thread.submit(() -> check(status, webhook, client));
        }
    }

    private void check(Status status, Webhook target, HttpClient client) {
        ClusterView view = cluster.view();
        List<Alert> alerts = queue.update(status, view.self(), view.members(), nanoTime.getAsLong());
        try {
            if (!alerts.isEmpty()) {
                String text = (wasRefused ? format.withNamesOnly() : format)
                        .text(view.self().id(), alerts);
                Webhook.Result result = target.post(client, text, TIMEOUT);
                wasRefused = !result.accepted() && (wasRefused || result.refused());
                long now = nanoTime.getAsLong();
                queue.onPosted(result.accepted(), now);
                queue.postponeUntil(now + result.retryAfter().toNanos());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // The node stops.
        }
        Map<String, String> open = queue.openAlerts();
        if (!open.equals(view.self().alerts())) {
            cluster.updateSelf(self -> self.withAlerts(open));
            publishSelf.run();
        }
    }

    @Override
    public void stop() {
        HttpClient client = http;
        http = null;
        thread.shutdownNow();
        if (client != null) {
            client.shutdownNow();
        }
    }

    @Override
    public boolean isRunning() {
        return http != null;
    }
}

package org.hatask.campaign.programs;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.JsonLines;
import org.hatask.campaign.programs.history.Recording.ManualRetry;
import org.hatask.campaign.programs.history.Runbooks;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.history.Sample.Status;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.support.Polling;

/**
 * Samples the tasks and the status, and retries the failed and parked tasks. Like a real operator, it acts only while the status
 * reports failed work, so the last failure stays if the status misses it. One thread calls {@link #watch}.
 */
final class Operator {

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Set<TaskState> UNFINISHED =
            EnumSet.complementOf(EnumSet.of(TaskState.SUCCEEDED, TaskState.CANCELLED));

    private final NodeApi api;
    private final JsonLines<Sample> file;
    private final List<Sample> samples = new CopyOnWriteArrayList<>();
    private final List<ManualRetry> retries = new CopyOnWriteArrayList<>();
    private volatile boolean retrying = true;

    /** The latest retry of each task, by the task's id. */
    private final Map<String, CompletableFuture<Boolean>> commands = new HashMap<>();

    Operator(NodeApi api, Path directory) throws IOException {
        this.api = api;
        this.file = new JsonLines<>(directory, Sample.class);
    }

    /** Waits for a second, and then takes a sample and acts on it, unless the chosen node does not list the tasks. */
    void watch() {
        Polling.pause(INTERVAL);
        api.nextNode().flatMap(this::sample).ifPresent(sample -> {
            samples.add(sample);
            file.append(sample);
            if (retrying && sample.reports(Runbooks.FAILED_WORK)) {
                sample.unfinished().stream()
                        .filter(StoredTask::waitsForOperator)
                        .forEach(this::retry);
            }
        });
    }

    private Optional<Sample> sample(String lister) {
        long time = System.nanoTime();
        Map<String, CompletableFuture<Optional<Status>>> requests = new HashMap<>();
        api.runningNodes().forEach(node -> requests.put(node, api.status(node)));
        CompletableFuture<Set<String>> marks = api.failingNodes(lister);
        return api.tasks(lister, UNFINISHED, NodeApi.SAMPLE_TIMEOUT).map(tasks -> {
            Map<String, Status> statuses = new TreeMap<>();
            requests.forEach((node, request) -> request.join().ifPresent(status -> statuses.put(node, status)));
            Set<String> failingNodes = marks.join();
            return new Sample(time, System.nanoTime(), tasks, statuses, failingNodes);
        });
    }

    private void retry(StoredTask task) {
        CompletableFuture<Boolean> earlier = commands.get(task.id());
        if (earlier == null || earlier.isDone()) {
            api.nextNode().ifPresent(node -> {
                retries.add(new ManualRetry(System.nanoTime(), task));
                commands.put(task.id(), api.command(node, Map.of("action", "retry", "id", task.id())));
            });
        }
    }

    /** Leaves failed tasks alone while the action runs. Thread-safe. */
    void withoutRetries(Runnable action) {
        retrying = false;
        action.run();
        retrying = true;
    }

    /** Waits for the end of the next sample. Returns an empty value if no node lists the tasks in time. Thread-safe. */
    Optional<Sample> nextSample() {
        int next = samples.size();
        return Polling.untilPresent(
                INTERVAL.plus(NodeApi.SAMPLE_TIMEOUT),
                () -> samples.size() > next ? Optional.of(samples.get(next)) : Optional.empty());
    }

    /** Returns the latest sample, if it was taken after the given time. Thread-safe. */
    Optional<Sample> sampleAfter(long time) {
        return samples.isEmpty()
                ? Optional.empty()
                : Optional.of(samples.get(samples.size() - 1)).filter(sample -> sample.time() > time);
    }

    List<Sample> samples() {
        return List.copyOf(samples);
    }

    List<ManualRetry> retries() {
        return List.copyOf(retries);
    }
}

package org.hatask.campaign.soak;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;

/** Tracks whether restarts and calls continue. Without them, flat resource usage would prove nothing. */
final class Progress {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Series restarts = new Series("all", "restarts", Series.Kind.COUNT);
    private final Series calls = new Series("steady", "calls", Series.Kind.COUNT);
    private final Series epochs = new Series("all", "epochs", Series.Kind.COUNT);
    private long kills;
    private long failures;

    /** @param reports the cluster reports of the steady nodes */
    void add(long restartsSoFar, long killsSoFar, List<String> reports) {
        restarts.add(restartsSoFar);
        kills = killsSoFar;
        long made = 0;
        long failed = 0;
        long epoch = 0;
        for (String report : reports) {
            JsonNode root = parse(report);
            for (JsonNode task : root.path("tasks")) {
                JsonNode own =
                        task.path("byNode").path(root.path("node").path("id").asText());
                made += own.path("calls").asLong();
                failed += own.path("failures").asLong();
            }
            epoch = Math.max(epoch, root.path("master").path("epoch").asLong());
        }
        calls.add(made);
        failures = failed;
        epochs.add(epoch);
    }

    private static JsonNode parse(String report) {
        try {
            return JSON.readTree(report);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a node returned a report that is not valid JSON", e);
        }
    }

    long restarts() {
        return restarts.last();
    }

    long kills() {
        return kills;
    }

    long calls() {
        return calls.last();
    }

    long failures() {
        return failures;
    }

    long epoch() {
        return epochs.last();
    }

    /** Returns the number of restarts between the middles of the second and the last quarter, which a {@link Trend} compares. */
    long restartsBetweenQuarters() {
        int size = restarts.values().size();
        return restarts.values().get(size - 1 - size / 8) - restarts.values().get(size * 3 / 8);
    }

    /** Returns whether restarts and calls continued in the last quarter. */
    boolean continuedToEnd() {
        return grewInLastQuarter(restarts) && grewInLastQuarter(calls);
    }

    private static boolean grewInLastQuarter(Series series) {
        List<Long> values = series.values();
        return series.last() > values.get(values.size() - 1 - values.size() / 4);
    }
}

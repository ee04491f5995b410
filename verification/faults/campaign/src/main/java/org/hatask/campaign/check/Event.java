package org.hatask.campaign.check;

import java.util.List;

/**
 * One line of a process's event file.
 *
 * @param nanos monotonic time, comparable between the processes of one machine
 * @param kind the type of the event
 * @param fields the details, whose meaning depends on the kind
 */
public record Event(long nanos, String kind, List<String> fields) {

    /** @throws IllegalArgumentException if the line is not an event */
    public static Event parse(String line) {
        List<String> words = List.of(line.split(" "));
        if (words.size() < 2) {
            throw new IllegalArgumentException("not an event: " + line);
        }
        return new Event(Long.parseLong(words.get(0)), words.get(1), words.subList(2, words.size()));
    }

    String id() {
        return fields.get(0);
    }

    /** Returns the epoch of a {@code begin}, {@code checked}, {@code busy}, {@code written}, {@code end} or {@code journal} event. */
    long epoch() {
        return epoch(fields.get(1));
    }

    /** Returns whether this event is relevant to the masters of a partition. The empty partition stands for the cluster. */
    boolean concerns(String partition) {
        return switch (kind) {
            case "elected", "gained", "lost" -> partition.isEmpty();
            case "begin", "checked", "busy", "written", "end" ->
                partition(fields.get(1)).equals(partition);
            default -> true;
        };
    }

    /** Extracts the epoch from text such as {@code 7} or {@code 7000001@keys/3}. */
    public static long epoch(String written) {
        return Long.parseLong(written.split("@")[0]);
    }

    /** Extracts the partition from text such as {@code 7000001@keys/3}. Returns an empty string for the master of the cluster. */
    public static String partition(String written) {
        int at = written.indexOf('@');
        return at < 0 ? "" : written.substring(at + 1);
    }

    boolean is(String other) {
        return kind.equals(other);
    }
}

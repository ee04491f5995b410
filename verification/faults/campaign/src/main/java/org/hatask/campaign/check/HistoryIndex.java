package org.hatask.campaign.check;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Indexes a history for the queries of the rules. */
final class HistoryIndex {

    final History history;
    final Map<String, String> taskByCall = new HashMap<>();
    final Map<String, String> resultByCall = new HashMap<>();
    final Map<String, Integer> startsByCall = new HashMap<>();
    final Map<String, List<Freeze>> freezesByProcess;

    /** By epoch, the time of the first successful mastership check. */
    final NavigableMap<Long, Long> firstActionByEpoch = new TreeMap<>();

    /** The epochs that started because the previous master's process appeared to be dead. */
    final Set<Long> crashTakeovers = new HashSet<>();

    HistoryIndex(History history) {
        this.history = history;
        this.freezesByProcess =
                history.processes().stream().collect(Collectors.toMap(ProcessLog::name, ProcessLog::freezes));
        history.processes().forEach(process -> process.events().forEach(this::add));
        firstActionByEpoch.forEach((epoch, nanos) -> {
            if (history.refusals().stream()
                    .anyMatch(refusal -> refusal.from() <= nanos
                            && nanos - refusal.to() <= history.sessionTimeout().toNanos())) {
                crashTakeovers.add(epoch);
            }
        });
    }

    private void add(Event event) {
        switch (event.kind()) {
            case "call" -> taskByCall.put(event.id(), event.fields().get(1));
            case "return" -> resultByCall.put(event.id(), event.fields().get(1));
            case "run", "begin" -> startsByCall.merge(event.id(), 1, Integer::sum);
            case "checked" -> firstActionByEpoch.merge(event.epoch(), event.nanos(), Math::min);
            case "elected" -> {
                if (isCrashTakeover(event.fields().get(2))) {
                    crashTakeovers.add(Long.parseLong(event.id()));
                }
            }
            default -> {}
        }
    }

    private static boolean isCrashTakeover(String cause) {
        return cause.startsWith("the_process_of_") && cause.contains("_is_gone");
    }

    Stream<Event> events(String kind) {
        return history.processes().stream()
                .flatMap(process -> process.events().stream())
                .filter(event -> event.is(kind));
    }

    String task(String id) {
        return taskByCall.getOrDefault(id, "?");
    }

    /** Returns the time of the first action in any newer epoch, or {@link Long#MAX_VALUE} if there is none. */
    long firstActionOfNewerEpoch(long epoch) {
        return firstActionByEpoch.tailMap(epoch, false).values().stream()
                .mapToLong(Long::longValue)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns whether every newer master acting at this time followed a crash takeover and started at most a session timeout ago. */
    boolean isFalseCrash(long epoch, long nanos) {
        return firstActionByEpoch.tailMap(epoch, false).entrySet().stream()
                .filter(newer -> newer.getValue() <= nanos)
                .allMatch(newer -> crashTakeovers.stream().anyMatch(e -> e > epoch && e <= newer.getKey())
                        && nanos - newer.getValue() <= history.sessionTimeout().toNanos());
    }

    /** Returns the time since the end of the process's last freeze, or {@link Long#MAX_VALUE} if there was none. */
    long nanosSinceLastFreeze(String process, long nanos) {
        return freezesByProcess.getOrDefault(process, List.of()).stream()
                .filter(freeze -> freeze.to() <= nanos + Duration.ofMillis(1).toNanos())
                .mapToLong(freeze -> Math.max(0, nanos - freeze.to()))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns how long the process was frozen during the given interval. */
    long frozenBetween(String process, long from, long to) {
        return freezesByProcess.getOrDefault(process, List.of()).stream()
                .mapToLong(freeze -> Math.max(0, Math.min(to, freeze.to()) - Math.max(from, freeze.from())))
                .sum();
    }

    /** Returns whether the process was frozen at the given time or shortly afterwards. */
    boolean frozeAfter(String process, long nanos) {
        return freezesByProcess.getOrDefault(process, List.of()).stream()
                .anyMatch(freeze -> freeze.to() > nanos
                        && freeze.from() - nanos <= Duration.ofMillis(200).toNanos());
    }
}

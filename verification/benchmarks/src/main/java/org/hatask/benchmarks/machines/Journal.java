package org.hatask.benchmarks.machines;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A file to which all processes append their events. Each append is atomic, so the file has the order of the events. */
record Journal(Path file) {

    /** The subject of the first event is a task id, and that of the others is a node id. */
    enum Event {
        CALL_WITHOUT_RETRY_STARTED,
        BEAN_STARTED,
        BEAN_STOPPED,
        MACHINE_DIED
    }

    void add(Event event, String subject) {
        try {
            Files.writeString(file, event + " " + subject + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long count(Event event) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> line.startsWith(event + " "))
                .count();
    }

    /** Returns the guarantees that have been broken so far. The cluster must have a master. */
    List<String> violations() throws IOException {
        List<String> violations = new ArrayList<>();
        Set<String> calls = new HashSet<>();
        Set<String> nodesWithBean = new HashSet<>();
        for (String line : Files.readAllLines(file)) {
            String[] fields = line.split(" ");
            String subject = fields[1];
            switch (Event.valueOf(fields[0])) {
                case CALL_WITHOUT_RETRY_STARTED -> {
                    if (!calls.add(subject)) {
                        violations.add("Call " + subject + " started twice without retry");
                    }
                }
                case BEAN_STARTED -> {
                    if (!nodesWithBean.isEmpty()) {
                        violations.add("The bean started on " + subject + " while it ran on " + nodesWithBean);
                    }
                    nodesWithBean.add(subject);
                }
                case BEAN_STOPPED, MACHINE_DIED -> nodesWithBean.remove(subject);
            }
        }
        if (nodesWithBean.isEmpty()) {
            violations.add("The bean runs on no node");
        }
        return violations;
    }
}

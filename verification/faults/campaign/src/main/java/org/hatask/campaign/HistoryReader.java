package org.hatask.campaign;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.hatask.campaign.check.Event;
import org.hatask.campaign.check.History;
import org.hatask.campaign.check.ProcessLog;
import org.jspecify.annotations.Nullable;

/** Reads the event files of all processes into a {@link History}. */
final class HistoryReader {

    private static final String SUFFIX = ".events";

    private HistoryReader() {}

    static History read(
            Path directory,
            List<History.Row> rows,
            List<History.Refusal> refusals,
            Duration sessionTimeout,
            @Nullable Duration health) {
        return new History(
                processes(directory.resolve("events")),
                unfenced(directory),
                rows,
                refusals,
                sessionTimeout,
                System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis()),
                health);
    }

    static List<ProcessLog> processes(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(SUFFIX))
                    .sorted()
                    .map(file -> new ProcessLog(file.getFileName().toString().replace(SUFFIX, ""), events(file)))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<History.Append> unfenced(Path directory) {
        return events(directory.resolve("unfenced.log")).stream()
                .map(event -> new History.Append(
                        event.nanos(),
                        event.fields().get(0),
                        event.fields().get(1),
                        Event.epoch(event.fields().get(2)),
                        Event.partition(event.fields().get(2))))
                .toList();
    }

    private static List<Event> events(Path file) {
        try {
            String text = Files.readString(file);
            // A running process may not have finished its last line.
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(Event::parse)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

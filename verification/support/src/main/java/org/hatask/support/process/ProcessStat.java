package org.hatask.support.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The status of a process or a thread, as Linux reports it in the file {@code stat} below {@code /proc}.
 *
 * @param name at most 15 characters
 * @param state one letter, such as T for stopped and Z for exited
 */
public record ProcessStat(String name, String state, Duration cpu, Duration exitedChildrenCpu) {

    private static final Duration TICK = Duration.ofMillis(10);

    /** Reads the status from the directory of a process or a thread. Returns an empty value if the process or thread no longer exists. */
    public static Optional<ProcessStat> read(Path directory) {
        String stat;
        try {
            stat = Files.readString(directory.resolve("stat"));
        } catch (IOException e) {
            return Optional.empty();
        }
        // The name is in parentheses and may contain parentheses and spaces.
        int endOfName = stat.lastIndexOf(')');
        String[] fields = stat.substring(endOfName + 2).split(" ");
        return Optional.of(new ProcessStat(
                stat.substring(stat.indexOf('(') + 1, endOfName),
                fields[0],
                cpu(fields[11], fields[12]),
                cpu(fields[13], fields[14])));
    }

    private static Duration cpu(String userTicks, String systemTicks) {
        return TICK.multipliedBy(Long.parseLong(userTicks) + Long.parseLong(systemTicks));
    }
}

package org.hatask.internal.link;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads the options of this process's sockets on Linux, regardless of the library that opened them. Uses the tables of proc_net(5). */
final class SocketOptions {

    private static final String ESTABLISHED = "01";

    private SocketOptions() {}

    static boolean canBeRead() {
        return Epoll.isAvailable();
    }

    /** Returns {@code TCP_NODELAY} for each socket of this process that belongs to a connection to the port. */
    static List<Boolean> noDelay(int port) throws IOException {
        Set<String> ends = ends(port);
        List<Boolean> found = new ArrayList<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                if (ends.contains(target(descriptor))) {
                    found.add(
                            new Socket(Integer.parseInt(descriptor.getFileName().toString())).isTcpNoDelay());
                }
            }
        }
        return found;
    }

    private static Set<String> ends(int port) throws IOException {
        String atPort = ":%04X".formatted(port);
        Set<String> ends = new HashSet<>();
        for (Path table : List.of(Path.of("/proc/self/net/tcp"), Path.of("/proc/self/net/tcp6"))) {
            for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                String[] columns = line.strip().split("\\s+");
                if (columns[3].equals(ESTABLISHED) && (columns[1].endsWith(atPort) || columns[2].endsWith(atPort))) {
                    ends.add("socket:[" + columns[9] + "]");
                }
            }
        }
        return ends;
    }

    private static String target(Path descriptor) throws IOException {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (NoSuchFileException e) {
            return ""; // Closed meanwhile.
        }
    }
}

package org.hatask.internal.link;

import java.util.List;
import java.util.stream.Stream;

/** Reads headers that hold lists of tokens. A class of its own, as each of both servers runs where the other's cannot be loaded. */
final class HeaderTokens {

    private HeaderTokens() {}

    /** @param lines all lines of the header */
    static boolean contain(List<String> lines, String token) {
        return lines.stream().flatMap(line -> Stream.of(line.split(","))).anyMatch(value -> value.trim()
                .equalsIgnoreCase(token));
    }
}

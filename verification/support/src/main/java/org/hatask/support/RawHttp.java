package org.hatask.support;

import java.io.IOException;
import java.io.InputStream;

/** Reads HTTP from a socket, for tests that check the exact bytes. */
public final class RawHttp {

    private RawHttp() {}

    /** Reads the start line and the headers, including the empty line. Returns a partial result if the stream ends earlier. */
    public static String head(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                break;
            }
            head.append((char) next);
        }
        return head.toString();
    }
}

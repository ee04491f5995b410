package org.hatask.internal.dispatch;

import java.net.ConnectException;
import java.util.Arrays;
import org.hatask.TaskOutcomeUnknownException;

/**
 * The proof in the error of a lost attempt that its node has crashed. The error can travel to other nodes. So the proof is a suppressed
 * exception of the JDK, which the nodes of every version can restore.
 */
final class CrashProof {

    private CrashProof() {}

    static void addTo(Throwable error, String node) {
        error.addSuppressed(new ConnectException("Node " + node + " has crashed: it refuses connections"));
    }

    static boolean isIn(TaskOutcomeUnknownException error) {
        return Arrays.stream(error.getSuppressed()).anyMatch(ConnectException.class::isInstance);
    }
}

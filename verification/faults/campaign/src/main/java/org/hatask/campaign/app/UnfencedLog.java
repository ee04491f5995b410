package org.hatask.campaign.app;

import java.io.IOException;
import java.io.OutputStream;
import org.springframework.stereotype.Component;

/**
 * A log that all masters append to. Its only protection is a call of {@code checkMaster()} just before each line. The order of
 * the lines in the file is the order of the writes.
 */
@Component
class UnfencedLog {

    private final OutputStream file;

    UnfencedLog(NodeSettings settings) throws IOException {
        this.file = EventLog.append(settings.unfenced());
    }

    /** @param checkedNanos the time just before the last successful mastership check */
    void append(long checkedNanos, String node, long pid, String id, Term epoch) {
        EventLog.write(file, checkedNanos, "append", node + "-" + pid, id, epoch);
    }
}

package org.hatask.internal.zookeeper;

import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.ErrorResult;
import org.apache.zookeeper.OpResult.GetDataResult;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a multi.
 *
 * @param code OK, the error of the operation that failed, or that of the connection
 * @param results one per operation; empty when no answer came
 * @param sentNanos when it was handed to the client, on the monotonic clock
 * @param ackedNanos when the answer was seen
 */
public record MultiResult(Code code, List<OpResult> results, long sentNanos, long ackedNanos) {

    public boolean isOk() {
        return code == Code.OK;
    }

    /** Whether nobody knows what became of it. */
    public boolean isOutcomeUnknown() {
        return isOutcomeUnknown(code);
    }

    /** Whether nobody knows what became of what was answered so. */
    public static boolean isOutcomeUnknown(Code code) {
        return isConnectionLoss(code) || isSessionLoss(code);
    }

    static boolean isConnectionLoss(Code code) {
        return code == Code.CONNECTIONLOSS
                || code == Code.OPERATIONTIMEOUT
                || code == Code.REQUESTTIMEOUT
                || code == Code.SESSIONMOVED;
    }

    static boolean isSessionLoss(Code code) {
        return code == Code.SESSIONEXPIRED || code == Code.AUTHFAILED;
    }

    /** Index of the operation that failed, -1 when there is none. */
    public int failedIndex() {
        for (int i = 0; i < results.size(); i++) {
            if (errorOf(i) != Code.OK) {
                return i;
            }
        }
        return -1;
    }

    Code errorOf(int index) {
        if (index >= results.size()) {
            return code;
        }
        return results.get(index) instanceof ErrorResult error ? Code.get(error.getErr()) : Code.OK;
    }

    /** What was read by this operation, or null when there is no such node. */
    @Nullable
    GetDataResult data(int index) {
        return index < results.size() && results.get(index) instanceof GetDataResult data ? data : null;
    }
}

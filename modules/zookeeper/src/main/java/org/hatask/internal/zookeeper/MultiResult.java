package org.hatask.internal.zookeeper;

import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.ErrorResult;
import org.apache.zookeeper.OpResult.GetDataResult;
import org.jspecify.annotations.Nullable;

/**
 * Holds the result of a ZooKeeper {@code multi} request, which contains several operations: either reads, or writes
 * that are applied all or not at all.
 *
 * @param code OK, the error of the failed operation, or a connection error
 * @param results one result per operation; empty if no response arrived
 * @param sentNanos when the request was passed to the client, on the monotonic clock
 * @param ackedNanos when the response was received, on the same clock
 */
record MultiResult(Code code, List<OpResult> results, long sentNanos, long ackedNanos) {

    public boolean isOk() {
        return code == Code.OK;
    }

    /** Returns whether the connection or session was lost, so that the request may or may not have been applied. */
    public boolean isOutcomeUnknown() {
        return isOutcomeUnknown(code);
    }

    /** Returns whether the code means that a request may or may not have been applied. */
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

    /** Returns the index of the failed operation, or -1 if there is none. */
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

    /** Returns the data that the operation has read, or null if the read failed, for example because the znode does not exist. */
    @Nullable
    GetDataResult data(int index) {
        return index < results.size() && results.get(index) instanceof GetDataResult data ? data : null;
    }
}

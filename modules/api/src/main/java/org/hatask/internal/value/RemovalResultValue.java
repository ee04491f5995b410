package org.hatask.internal.value;

import java.util.Set;
import org.hatask.RemovalResult;

/** Implements {@link RemovalResult}. */
public record RemovalResultValue(long changed, long left, Set<String> batchIds) implements RemovalResult {

    public RemovalResultValue {
        batchIds = Set.copyOf(batchIds);
    }
}

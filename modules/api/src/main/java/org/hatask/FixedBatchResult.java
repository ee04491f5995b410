package org.hatask;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Implements {@link BatchResult#of}. */
record FixedBatchResult(Optional<Instant> scheduledTime, int round, List<Part> children) implements BatchResult {

    @Override
    public String id() {
        return "test";
    }

    @Override
    public long succeeded() {
        return count(TaskState.SUCCEEDED);
    }

    @Override
    public long failed() {
        return children.size() - succeeded() - cancelled();
    }

    @Override
    public long cancelled() {
        return count(TaskState.CANCELLED);
    }

    private long count(TaskState state) {
        return parts().filter(part -> part.state() == state).count();
    }

    @Override
    public Stream<Part> parts() {
        return children.stream();
    }
}

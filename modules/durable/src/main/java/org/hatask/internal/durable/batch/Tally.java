package org.hatask.internal.durable.batch;

import java.util.Collections;
import java.util.List;
import org.hatask.TaskState;

/** Counts the finished children of a batch whose index is less than {@code end}. */
public record Tally(int end, int succeeded, int failed, int cancelled) {

    static final Tally NONE = new Tally(0, 0, 0, 0);

    /** Adds the children that follow the counted ones, in the order of their indexes. */
    Tally plus(List<Member> children) {
        List<TaskState> outcomes = children.stream().map(Member::outcome).toList();
        return new Tally(
                children.isEmpty() ? end : children.get(children.size() - 1).index() + 1,
                succeeded + Collections.frequency(outcomes, TaskState.SUCCEEDED),
                failed + Collections.frequency(outcomes, TaskState.FAILED),
                cancelled + Collections.frequency(outcomes, TaskState.CANCELLED));
    }

    int finished() {
        return succeeded + failed + cancelled;
    }
}

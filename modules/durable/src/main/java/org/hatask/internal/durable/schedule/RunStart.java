package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.util.function.UnaryOperator;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * What the schedule of a claimed task means for its attempt.
 *
 * @param replacementStep the change to store instead of calling the method; null if the method is to be called
 * @param period null unless the task has a schedule with a period
 */
public record RunStart(
        @Nullable UnaryOperator<TaskRecord> replacementStep,
        @Nullable Duration period) {

    static final RunStart WITHOUT_SCHEDULE = new RunStart(null, null);
}

package org.hatask.internal.durable;

import java.util.Comparator;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;

/** Identifies the waiting tasks of one name, signature and priority: either those with a key, or those without. */
public record TaskQueue(String task, String signature, int priority, boolean keyed) {

    public static TaskQueue of(TaskRecord task) {
        return new TaskQueue(task.task(), task.signature(), task.flow().priority(), Lane.hasKey(task.flow()));
    }

    /** Returns the {@linkplain ClaimRequest#order order of the request} for records. The id breaks ties. */
    public static Comparator<TaskRecord> claimOrder(ClaimRequest request) {
        return request.<TaskRecord>order(task -> task.flow().priority(), TaskRecord::dueAt)
                .thenComparing(TaskRecord::id);
    }
}

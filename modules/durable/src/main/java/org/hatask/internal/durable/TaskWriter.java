package org.hatask.internal.durable;

import java.util.List;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/** Stores changes that may fail a task. Such a change must not go to the store directly, because {@link FailureHandlers} would miss it. */
interface TaskWriter {

    /**
     * Works like {@link TaskStore#replace(List)}.
     *
     * @param before the record from which each changed record was derived, in the same order
     */
    List<Boolean> replace(List<TaskRecord> before, List<TaskRecord> after);
}

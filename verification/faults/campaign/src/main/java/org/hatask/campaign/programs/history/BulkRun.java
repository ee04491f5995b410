package org.hatask.campaign.programs.history;

import java.util.List;

/**
 * The start of a bulk method. Such a method has no task id, so it records no {@link Event}.
 *
 * @param tenant the tenant that was bound, or an empty string
 * @param programs the ids of the programs in the method's list
 */
public record BulkRun(long time, String node, String tenant, List<String> programs) {

    public boolean hasSeveralTasks() {
        return programs.size() > 1;
    }
}

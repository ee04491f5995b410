package org.hatask.internal.intercept;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.definition.LimitSettings;

/** The properties below {@code ha.tasks} and {@code ha.limits}. Their meaning depends on the names that the application has. */
public interface TaskProperties {

    /** Checks the properties below {@code ha.tasks} against the names of all tasks, and returns the names that have properties. */
    Set<String> checkTasks(Collection<String> tasks);

    /** Returns {@code ha.limits} by limit name, given the names of all limits. */
    Map<String, LimitSettings> limits(Collection<String> limits);
}

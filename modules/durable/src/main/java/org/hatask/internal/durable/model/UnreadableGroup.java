package org.hatask.internal.durable.model;

import java.util.Set;

/**
 * Identifies the waiting tasks of one name that the same nodes cannot read.
 *
 * @param unreadableOn see {@link TaskRecord#unreadableOn}
 */
public record UnreadableGroup(long id, String task, Set<String> unreadableOn) {}

package org.hatask;

import java.util.Map;

/**
 * This node is no longer master of parts of {@linkplain HaTask#group() groups}. Published after the fact: what needs certainty calls
 * {@link TaskContext#checkMaster()}.
 *
 * @param epochs by partition, such as {@code accounts/17}: the epoch that ended
 * @param cause why
 */
public record PartitionsLostEvent(Map<String, Long> epochs, String cause) {}

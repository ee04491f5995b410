package org.hatask;

import java.util.Map;

/**
 * This node became master of parts of {@linkplain HaTask#group() groups}. Published after the fact:
 * their tasks may have begun, and the mastership may be over again.
 *
 * @param epochs by partition, such as {@code accounts/17}: in which epoch
 * @param cause why
 */
public record PartitionsGainedEvent(Map<String, Long> epochs, String cause) {}

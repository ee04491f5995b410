package org.hatask.internal.value;

import java.net.URI;
import org.hatask.HaNode;

/** Implements {@link HaNode}. */
public record NodeValue(String id, String incarnation, URI uri, boolean isMaster) implements HaNode {}

package org.hatask;

/**
 * Reports that a node has left the cluster because it stopped, died or was cut off.
 *
 * @param node the last known description of the node
 */
public record NodeLeftEvent(HaNode node) {}

package org.hatask;

/**
 * Reports that a node has joined the cluster. Published on every node. A starting node also publishes one event for each existing
 * member.
 *
 * @param node the new member
 */
public record NodeJoinedEvent(HaNode node) {}

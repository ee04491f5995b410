package org.hatask;

import java.net.URI;

/**
 * Describes a member of the cluster.
 *
 * @param id the name of the node, which is unique among the members. {@code ha.node.id} stays the same after a restart; a default id
 *     may change
 * @param incarnation a random value that changes with every start of the node
 * @param uri the address of the node's application, for example {@code http://10.0.0.7:8080}
 * @param role {@link Role#MASTER} or {@link Role#WORKER}, at the time this record was created
 */
public record HaNode(String id, String incarnation, URI uri, Role role) {}

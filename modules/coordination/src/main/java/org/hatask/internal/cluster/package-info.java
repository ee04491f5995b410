/**
 * The model of the cluster (nodes, masters, partitions and operator commands) and the interfaces through which the rest of the engine uses
 * coordination. Independent of any store.
 */
@NullMarked
package org.hatask.internal.cluster;

import org.jspecify.annotations.NullMarked;

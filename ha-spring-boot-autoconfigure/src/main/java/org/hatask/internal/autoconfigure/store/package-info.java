/**
 * Connects the application to the two stores. The <em>coordination store</em> holds the members and the master, and the
 * <em>task store</em> holds durable tasks.
 *
 * <p>{@code CoordinationServer} opens ZooKeeper, and {@code JdbcStores} opens both stores in a database. The result for
 * coordination is a {@code ClusterAccess}. It includes the cluster key, because the location of the store decides
 * whether a generated key is enough.
 */
@NullMarked
package org.hatask.internal.autoconfigure.store;

import org.jspecify.annotations.NullMarked;

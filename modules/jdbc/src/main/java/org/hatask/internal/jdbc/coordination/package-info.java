/** Implements the coordination store in the application's database, as an alternative to ZooKeeper. */
@NullMarked
package org.hatask.internal.jdbc.coordination;

import org.jspecify.annotations.NullMarked;

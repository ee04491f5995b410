/**
 * Provides the JDBC infrastructure that the coordination store, the task store and the fence share: connections, SQL
 * dialects, error classification and schema scripts.
 */
@NullMarked
package org.hatask.internal.jdbc;

import org.jspecify.annotations.NullMarked;

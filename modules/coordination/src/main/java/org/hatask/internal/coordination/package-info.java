/**
 * Who is in the cluster and who leads it: one core over a {@link org.hatask.internal.coordination.Store}, of which each kind has an
 * adapter in a package of its own.
 */
@NullMarked
package org.hatask.internal.coordination;

import org.jspecify.annotations.NullMarked;

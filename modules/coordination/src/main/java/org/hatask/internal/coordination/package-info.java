/**
 * Membership, master election and operator commands. The logic is shared by all stores and uses only the
 * {@link org.hatask.internal.coordination.Store} interface. Each store has an adapter in a package of its own.
 */
@NullMarked
package org.hatask.internal.coordination;

import org.jspecify.annotations.NullMarked;

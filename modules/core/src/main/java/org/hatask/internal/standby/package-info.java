/**
 * Implements cold standby: beans with {@code @MasterOnly}, called marked beans here, are only created when the node is
 * promoted and destroyed when the node is demoted.
 */
@NullMarked
package org.hatask.internal.standby;

import org.jspecify.annotations.NullMarked;

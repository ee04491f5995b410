/** Shows the cluster to operators. */
@NullMarked
package org.hatask.internal.actuator;

import org.jspecify.annotations.NullMarked;

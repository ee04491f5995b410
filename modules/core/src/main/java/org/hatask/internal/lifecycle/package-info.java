/**
 * Handles the life cycle of a node: joining the cluster, promotion and demotion, takeover after a crash, draining and leaving. Also
 * publishes these changes to the application as events.
 */
@NullMarked
package org.hatask.internal.lifecycle;

import org.jspecify.annotations.NullMarked;

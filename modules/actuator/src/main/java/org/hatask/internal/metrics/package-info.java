/** The Micrometer meters of HA Task. This package is used only if Micrometer is on the class path. */
@NullMarked
package org.hatask.internal.metrics;

import org.jspecify.annotations.NullMarked;

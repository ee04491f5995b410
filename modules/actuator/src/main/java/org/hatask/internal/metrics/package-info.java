/** What can be measured, as meters of Micrometer. Used only where that is on the class path. */
@NullMarked
package org.hatask.internal.metrics;

import org.jspecify.annotations.NullMarked;

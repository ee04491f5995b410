/**
 * Carries the <em>context</em> of a caller, such as the authenticated user, to the thread that runs the task.
 */
@NullMarked
package org.hatask.internal.context;

import org.jspecify.annotations.NullMarked;

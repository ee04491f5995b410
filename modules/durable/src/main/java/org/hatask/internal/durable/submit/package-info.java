/**
 * Turns calls and failures into new tasks, ties them to the transaction of the application, and waits for their results.
 *
 * <p>A <em>submission</em> stores one call of a task method. A <em>failure handler</em> is a task that is submitted when another task fails.
 */
@NullMarked
package org.hatask.internal.durable.submit;

import org.jspecify.annotations.NullMarked;

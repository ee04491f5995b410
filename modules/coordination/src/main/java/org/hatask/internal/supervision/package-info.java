/**
 * Creates the engine's threads, keeps them running through errors and out of the application's traces, and detects when the engine cannot
 * recover.
 */
@NullMarked
package org.hatask.internal.supervision;

import org.jspecify.annotations.NullMarked;

/**
 * Reports calls, attempts and runs as Micrometer observations, and propagates the caller's thread-locals to tasks. Used
 * only if the Micrometer libraries are on the class path.
 */
@NullMarked
package org.hatask.internal.tracing;

import org.jspecify.annotations.NullMarked;

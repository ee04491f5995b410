/**
 * Finds the tasks in the application's beans, adds the interceptor to these beans, and warns about the caches they use.
 */
@NullMarked
package org.hatask.internal.intercept;

import org.jspecify.annotations.NullMarked;

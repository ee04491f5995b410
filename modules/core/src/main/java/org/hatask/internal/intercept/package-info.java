/**
 * Finds the tasks in the application's beans, and adds the interceptor to these beans.
 * The interceptor checks the caller, and passes a call to the dispatcher or to the durable tasks.
 */
@NullMarked
package org.hatask.internal.intercept;

import org.jspecify.annotations.NullMarked;

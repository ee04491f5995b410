/** Passes the caller's Spring Security user to a task, without credentials. */
@NullMarked
package org.hatask.internal.security;

import org.jspecify.annotations.NullMarked;

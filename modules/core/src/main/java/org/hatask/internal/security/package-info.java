/**
 * Passes the caller's Spring Security user to a task. A direct call gets a copy of the user. A stored task keeps only
 * the <em>summary</em>, which is the name, the authorities and the kind of login.
 */
@NullMarked
package org.hatask.internal.security;

import org.jspecify.annotations.NullMarked;

/** Reads what the application configures in its Spring profiles, including those that are not active. */
@NullMarked
package org.hatask.internal.profile;

import org.jspecify.annotations.NullMarked;

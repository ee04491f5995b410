/** What all who work with the application's database know of it. */
@NullMarked
package org.hatask.internal.jdbc;

import org.jspecify.annotations.NullMarked;

/** The application's database as the store of coordination. */
@NullMarked
package org.hatask.internal.jdbc.coordination;

import org.jspecify.annotations.NullMarked;

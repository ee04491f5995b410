/** Formats values for log lines, exception messages and status texts. */
@NullMarked
package org.hatask.internal.text;

import org.jspecify.annotations.NullMarked;

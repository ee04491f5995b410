/** Formats values for log lines, exception messages and status texts, and computes the hashes and HMACs of texts. */
@NullMarked
package org.hatask.internal.text;

import org.jspecify.annotations.NullMarked;

/** A pricing desk that keeps working when a machine fails. */
@NullMarked
package org.hatask.sample;

import org.jspecify.annotations.NullMarked;

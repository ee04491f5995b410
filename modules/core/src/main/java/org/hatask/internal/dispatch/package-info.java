/** From a call to an answer. */
@NullMarked
package org.hatask.internal.dispatch;

import org.jspecify.annotations.NullMarked;

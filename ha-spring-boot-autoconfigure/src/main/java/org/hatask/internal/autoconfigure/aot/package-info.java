/**
 * Supports the steps that prepare an application during its build: Spring's ahead-of-time (AOT) processing, the hints
 * for a native image, and the training run for class data sharing.
 */
@NullMarked
package org.hatask.internal.autoconfigure.aot;

import org.jspecify.annotations.NullMarked;

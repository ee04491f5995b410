/**
 * Prepares and checks the start of the application: the versions, the defaults for other libraries, the
 * auto-configurations that apply, and the message of a failed start. Most classes run before any bean exists, so {@code
 * META-INF/spring.factories} lists them.
 */
@NullMarked
package org.hatask.internal.autoconfigure.startup;

import org.jspecify.annotations.NullMarked;

/** The web console for operators: static files that poll {@code /actuator/ha}, and the handlers that serve them. */
@NullMarked
package org.hatask.internal.console;

import org.jspecify.annotations.NullMarked;

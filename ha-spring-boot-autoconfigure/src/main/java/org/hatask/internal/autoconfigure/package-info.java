/** Spring Boot auto-configuration of HA Task: the properties, the startup checks and the beans of the engine. */
@NullMarked
package org.hatask.internal.autoconfigure;

import org.jspecify.annotations.NullMarked;

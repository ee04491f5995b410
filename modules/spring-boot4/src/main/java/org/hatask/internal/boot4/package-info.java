/**
 * Adapters for the types that Spring Boot 3 and Spring Boot 4 have in different packages. This package is for Spring
 * Boot 4.
 */
@NullMarked
package org.hatask.internal.boot4;

import org.jspecify.annotations.NullMarked;

/**
 * The auto-configurations that only Spring Boot 3 uses. They adapt the types that Spring Boot 3 and 4 have in different
 * packages. Only the names of the classes are API.
 */
@NullMarked
package org.hatask.autoconfigure.boot3;

import org.jspecify.annotations.NullMarked;

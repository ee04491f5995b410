/** What Spring Boot 3 calls by names of its own. */
@NullMarked
package org.hatask.internal.boot3;

import org.jspecify.annotations.NullMarked;

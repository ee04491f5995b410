/** What Spring Boot 4 calls by names of its own. */
@NullMarked
package org.hatask.internal.boot4;

import org.jspecify.annotations.NullMarked;

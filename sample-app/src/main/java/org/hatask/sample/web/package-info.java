/** The HTTP API of the desk. */
@NullMarked
package org.hatask.sample.web;

import org.jspecify.annotations.NullMarked;

/**
 * Implements the cryptography of a link. The classes and their terms follow the specification of the Noise Protocol
 * Framework.
 */
@NullMarked
package org.hatask.internal.link.noise;

import org.jspecify.annotations.NullMarked;

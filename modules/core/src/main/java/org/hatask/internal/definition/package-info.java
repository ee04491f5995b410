/**
 * Reads and checks the declarations of tasks at startup. A <em>definition</em> is the immutable result of a method's
 * annotations, the properties that override them, and the defaults. The <em>registry</em> holds the definitions of this
 * node.
 */
@NullMarked
package org.hatask.internal.definition;

import org.jspecify.annotations.NullMarked;

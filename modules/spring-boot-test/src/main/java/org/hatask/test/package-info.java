/** Tests of what an application's tasks do when nodes of its cluster fail. */
@NullMarked
package org.hatask.test;

import org.jspecify.annotations.NullMarked;

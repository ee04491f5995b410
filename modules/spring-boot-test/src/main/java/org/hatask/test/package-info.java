/**
 * Contains the test kit, which tests how the tasks of an application behave when nodes fail. Start with
 * {@link org.hatask.test.HaClusterTest}.
 */
@NullMarked
package org.hatask.test;

import org.jspecify.annotations.NullMarked;

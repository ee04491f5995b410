/**
 * Runs the beans with {@code @MasterOnly}, called <em>components</em>, while this node holds their mastership.
 */
@NullMarked
package org.hatask.internal.component;

import org.jspecify.annotations.NullMarked;

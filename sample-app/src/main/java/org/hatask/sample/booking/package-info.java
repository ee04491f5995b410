/** Books and settles trades with MASTER tasks, confirms them with a durable task, and reports them with a WORKER task. */
@NullMarked
package org.hatask.sample.booking;

import org.jspecify.annotations.NullMarked;

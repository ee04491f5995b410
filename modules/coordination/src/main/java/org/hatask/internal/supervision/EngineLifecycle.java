package org.hatask.internal.supervision;

import org.springframework.context.SmartLifecycle;

/** A part of the engine that starts and stops with the application. A stopped engine cannot be started again. */
public interface EngineLifecycle extends SmartLifecycle {

    /**
     * Keeps the engine running while Spring's test framework pauses a cached context. Overrides a method that exists
     * since Spring 7. {@code ContextPause} holds back the work instead.
     */
    default boolean isPauseable() {
        return false;
    }
}

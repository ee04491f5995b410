package org.hatask.internal.node;

import java.util.Map;

/** Reads the application's {@code readiness} health group, whose types differ between the Spring Boot generations. */
public interface ReadinessGroup {

    /** Calls the indicators, which may block, and returns their status codes by name. Empty if there is no such group. */
    Map<String, String> check();
}

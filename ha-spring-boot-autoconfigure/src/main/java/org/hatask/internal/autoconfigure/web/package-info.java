/**
 * Decides what the actuator shows: how much of {@code /actuator/ha} is served, how the report describes the
 * architecture, and which circuit breakers count for the application's health.
 */
@NullMarked
package org.hatask.internal.autoconfigure.web;

import org.jspecify.annotations.NullMarked;

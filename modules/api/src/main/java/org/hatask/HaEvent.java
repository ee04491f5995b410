package org.hatask;

/**
 * Marks the Spring application events of HA Task, so that one listener can receive them all. A later version may add
 * further types of events.
 *
 * <pre>
 * &#64;EventListener
 * void log(HaEvent event) { ... }
 * </pre>
 *
 * <p>Each node publishes its events in order, on one thread of HA Task. So a slow listener delays later events.
 *
 * <p>See "Metrics, traces and logs".
 */
public interface HaEvent {}

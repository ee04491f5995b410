/** Measures whether the calls of a fan-out reach the next free slot, and what the wait at the caller costs. */
package org.hatask.benchmarks.slots;

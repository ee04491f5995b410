/** Compares the performance of HA Task with other libraries. See {@code docs/benchmarks.md}. */
package org.hatask.benchmarks;

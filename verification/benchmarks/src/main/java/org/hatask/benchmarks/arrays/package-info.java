/** Measures the round trip of large arrays. */
package org.hatask.benchmarks.arrays;

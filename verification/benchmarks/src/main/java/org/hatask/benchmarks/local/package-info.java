/** Measures calls that run on the caller's own node. */
package org.hatask.benchmarks.local;

/** Measures the overhead of the starter in a minimal web application. */
package org.hatask.benchmarks.starter;

/** Measures work that needs a single writer per account: with one master, with many masters, and with database locks. */
package org.hatask.benchmarks.masters;

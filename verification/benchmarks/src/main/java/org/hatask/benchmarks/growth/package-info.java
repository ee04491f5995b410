/** Measures how the load on ZooKeeper and on each node grows with the number of nodes. */
package org.hatask.benchmarks.growth;

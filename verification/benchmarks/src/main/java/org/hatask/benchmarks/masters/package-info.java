/** Work that only one node may do for each account: with one master, with many, and with locks in the database. */
package org.hatask.benchmarks.masters;

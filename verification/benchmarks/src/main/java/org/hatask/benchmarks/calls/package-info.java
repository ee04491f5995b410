/** Measures remote calls with HA Task and with other libraries. */
package org.hatask.benchmarks.calls;

/** Measures controllers that call tasks under HTTP load, beside the same methods without the annotation. */
package org.hatask.benchmarks.web;

package org.hatask.internal.autoconfigure.store;

import org.springframework.boot.SpringBootConfiguration;

/** A main class that a test can copy into a jar. */
@SpringBootConfiguration(proxyBeanMethods = false)
public class Shop {}

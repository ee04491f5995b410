package org.hatask.annotations;

import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;

/** Applies {@link DataJpaTest}, whose package differs between the Spring Boot generations. */
@DataJpaTest
abstract class JpaSlice {}

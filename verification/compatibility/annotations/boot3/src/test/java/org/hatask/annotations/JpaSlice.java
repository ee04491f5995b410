package org.hatask.annotations;

import org.springframework.boot.test.autoconfigure.orm.jpa.DataJpaTest;

/** Applies {@link DataJpaTest}, whose package differs between the Spring Boot generations. */
@DataJpaTest
abstract class JpaSlice {}

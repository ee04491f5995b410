package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Set;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.support.process.Linkage;
import org.junit.jupiter.api.Test;

/** Checks that all referenced classes and members exist with this Spring Boot generation and all optional libraries. */
@EachGeneration
@Extended
class LinkageTest {

    @Test
    void allReferencedClassesAndMembersExist() throws IOException {
        Set<String> missing = Linkage.missing(System.getProperty("java.class.path"));

        // These tests run without Kotlin, which only two classes may use. OtherVersionsIT checks them with Kotlin.
        missing.removeIf(reference -> reference.matches(
                "kotlinx?\\.\\S+, in org/hatask/internal/definition/(Coroutines(\\$1)?|KotlinFunctions\\$Reflection)"));
        assertThat(missing).isEmpty();
    }
}

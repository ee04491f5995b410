package org.hatask.integration.autoconfigure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hatask.support.EachGeneration;
import org.junit.jupiter.api.Test;

/**
 * Checks the class path that the tests of this module have in {@code mvn verify}. Only that command runs this class, because an IDE and
 * {@code mvn test} build no jars.
 */
@EachGeneration
class RelocatedJarsIT {

    private static final Pattern JACKSON = Pattern.compile("(com[./]fasterxml|tools[./]jackson)[./][\\w./]+");

    private static final List<Path> CLASS_PATH = Stream.of(
                    System.getProperty("java.class.path").split(File.pathSeparator))
            .map(Path::of)
            .toList();

    @Test
    void theTestsRunTheJarsOfTheOtherModules() {
        Path ownOutput = Path.of("target").toAbsolutePath();

        assertThat(CLASS_PATH)
                .filteredOn(entry -> !entry.startsWith(ownOutput))
                .allMatch(entry -> entry.toFile().isFile());
    }

    @Test
    void thePublishedJarsNameJacksonOnlyForTheApplicationsJsonNode() throws IOException {
        Set<String> references = new TreeSet<>();
        for (Path jar : jars("ha-.*(?<!-tests)\\.jar")) {
            collectReferences(jar, references);
        }

        assertThat(references)
                .as("Set relocation.phase in the POM of a module that imports Jackson")
                .containsExactly(
                        "org/hatask/internal/codec/JsonNodeShape.class: com.fasterxml.jackson.databind.JsonNode",
                        "org/hatask/internal/codec/JsonNodeShape.class: tools.jackson.databind.JsonNode");
    }

    @Test
    void theCopyOfJacksonHasNothingThatTheApplicationsJacksonCouldFind() throws IOException {
        try (JarFile jar = new JarFile(jars("ha-jackson-.*\\.jar").getFirst().toFile())) {
            assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName))
                    .contains(
                            "shaded/hatask/jackson/annotation/JsonInclude.class",
                            "shaded/hatask/jackson/core/JacksonException.class")
                    .filteredOn(
                            name -> !name.startsWith("shaded/hatask/jackson/") && !name.startsWith("META-INF/maven/"))
                    .as("only licences and other texts")
                    .allMatch(name -> name.matches("META-INF/[^/]+") && !name.endsWith(".class"));
        }
    }

    private static List<Path> jars(String name) {
        return CLASS_PATH.stream()
                .filter(jar -> jar.getFileName().toString().matches(name))
                .toList();
    }

    private static void collectReferences(Path file, Set<String> references) throws IOException {
        try (JarFile jar = new JarFile(file.toFile())) {
            for (JarEntry entry : Collections.list(jar.entries())) {
                // The copy of Jackson has the original names in its messages.
                if (entry.getName().endsWith(".class") && !entry.getName().startsWith("shaded/")) {
                    String content = new String(jar.getInputStream(entry).readAllBytes(), ISO_8859_1);
                    JACKSON.matcher(content)
                            .results()
                            .forEach(match -> references.add(entry.getName() + ": " + match.group()));
                }
            }
        }
    }
}

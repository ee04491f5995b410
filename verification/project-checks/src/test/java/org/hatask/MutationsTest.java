package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.support.Documentation.ROOT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Keeps the faults of {@code .ci/mutate} in step with the code, because that script runs only by hand. */
class MutationsTest {

    static Stream<Path> mutations() throws IOException {
        return Files.list(ROOT.resolve("verification/mutations"));
    }

    @ParameterizedTest
    @MethodSource("mutations")
    void aMutationAppliesInOnePlaceAndNamesATest(Path file) throws IOException {
        Map<String, String> mutation = Files.readAllLines(file).stream()
                .map(line -> line.split(": ", 2))
                .collect(Collectors.toMap(field -> field[0], field -> field[1]));
        assertThat(mutation).containsOnlyKeys("guarantee", "file", "find", "replace", "module", "test");

        assertThat(Files.readAllLines(ROOT.resolve(mutation.get("file"))))
                .filteredOn(line -> line.contains(mutation.get("find")))
                .as("the lines that %s changes", file)
                .hasSize(1);

        // Modules such as integration/boot4 share the sources in their parent folder.
        Path sources = ROOT.resolve(mutation.get("module").replaceFirst("/boot\\d$", "") + "/src/test");
        String[] test = mutation.get("test").split("#");
        assertThat(isInCiRun(sources, test[0], test[1]))
                .as("the test of %s exists, and is no proof", file)
                .isTrue();
    }

    private static boolean isInCiRun(Path sources, String type, String method) throws IOException {
        try (Stream<Path> files = Files.walk(sources)) {
            Path file = files.filter(each -> each.endsWith(type + ".java"))
                    .findAny()
                    .orElse(null);
            String source = file == null ? "" : Files.readString(file);
            Matcher superclass =
                    Pattern.compile("class " + type + " extends (\\w+)").matcher(source);
            // Only other annotations may stand between @Proof and the declaration.
            Pattern proof = Pattern.compile("@Proof\\R[^;]*(class " + type + " |\\S " + method + "\\()");
            if (proof.matcher(source).find()) {
                return false;
            }
            return source.contains(" " + method + "(")
                    || (superclass.find() && isInCiRun(sources, superclass.group(1), method));
        }
    }
}

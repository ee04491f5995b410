package org.hatask.summary;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** Prints which tests a plain {@code mvn verify} has left out, and how to run them. */
public final class OmittedTests {

    private static final int REPORT_DEPTH = 6;

    private OmittedTests() {}

    /** @param args the root of the project, and the instant at which the build started */
    public static void main(String[] args) throws Exception {
        System.out.println("""

                This build ran the quick tests. Two scripts run the others, on Debian and as root:
                  .ci/run    static checks, slower tests, MySQL and MariaDB, applications on Spring Boot 3.5, the drill
                  .ci/proof  real processes, fault campaigns, fuzzing, large tables, the browser
                With the programs that you have installed: mvn clean verify -Pextended, or -Pproof
                """);
        countSkipsByReason(reports(Path.of(args[0]), Instant.parse(args[1])))
                .forEach((reason, count) -> System.out.println("Skipped " + count + " of the quick tests: " + reason));
    }

    private static List<Path> reports(Path root, Instant start) throws IOException {
        try (Stream<Path> files = Files.find(
                root,
                REPORT_DEPTH,
                (file, attributes) -> file.getFileName().toString().matches("TEST-.*\\.xml")
                        && attributes.lastModifiedTime().toInstant().isAfter(start))) {
            return files.toList();
        }
    }

    private static Map<String, Integer> countSkipsByReason(List<Path> reports) throws Exception {
        DocumentBuilder parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
        Map<String, Integer> counts = new TreeMap<>();
        for (Path report : reports) {
            NodeList skips = parser.parse(report.toFile()).getElementsByTagName("skipped");
            for (int i = 0; i < skips.getLength(); i++) {
                counts.merge(reason((Element) skips.item(i)), 1, Integer::sum);
            }
        }
        return counts;
    }

    /** Surefire reports a condition as an attribute, and a failed assumption as a stack trace. */
    private static String reason(Element skip) {
        String text = skip.hasAttribute("message") ? skip.getAttribute("message") : skip.getTextContent();
        return text.lines().findFirst().orElse("").replaceFirst("^\\S+Exception: ", "");
    }
}

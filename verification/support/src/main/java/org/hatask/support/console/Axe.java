package org.hatask.support.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.springframework.core.io.ClassPathResource;

/** Checks the accessibility of a page with axe-core: WCAG 2.2 levels A and AA, and best practices. */
public final class Axe {

    private static final String SCRIPT = script();

    private Axe() {}

    /** Fails if axe-core reports a serious or critical violation, and prints the other violations. */
    public static void assertAccessible(Browser browser, String pageName) {
        if (!browser.evaluate("'axe' in window").asBoolean()) {
            browser.execute(SCRIPT);
        }
        JsonNode found = browser.evaluate("axe.run(document, {resultTypes: ['violations']})"
                + ".then(result => result.violations.map(rule => ({id: rule.id,"
                + " impact: rule.impact, help: rule.help, nodes: rule.nodes.slice(0, 3).map(node => node.html"
                + " + ' ' + node.failureSummary)})))");
        List<String> serious = new ArrayList<>();
        found.forEach(rule -> {
            if (List.of("serious", "critical").contains(rule.path("impact").asText())) {
                serious.add(rule.toString());
            } else {
                System.out.println(pageName + ": " + rule);
            }
        });
        assertThat(serious).as(pageName).isEmpty();
    }

    private static String script() {
        try {
            return new ClassPathResource("axe.min.js").getContentAsString(StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}

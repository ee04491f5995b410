package org.hatask.support.metrics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hatask.support.Documentation;
import org.yaml.snakeyaml.Yaml;

/** Reads the meters that the documentation uses: in the metrics page, the dashboard and the alert rules. */
public final class Documented {

    private static final Path DOCS = Documentation.ROOT.resolve("docs");
    public static final Path PAGE = DOCS.resolve("metrics.md");
    public static final Path ALERTS = DOCS.resolve("metrics/alerts.yml");
    public static final Path ALERT_TESTS = DOCS.resolve("metrics/alerts-test.yml");
    private static final Path DASHBOARD = DOCS.resolve("metrics/dashboard.json");

    private static final Pattern SELECTOR = Pattern.compile("\\b(ha_[a-z_]+)(?:\\{([^}]*)})?");
    private static final Pattern MATCHER = Pattern.compile("([a-z_]+)\\s*(?:=~|!~|!=|=)\\s*\"([^\"]*)\"");
    private static final Pattern METER = Pattern.compile("^\\| `(ha\\.[a-z.]+)` \\|", Pattern.MULTILINE);

    private Documented() {}

    /**
     * A metric selector in a PromQL expression.
     *
     * @param labels the label matchers, without the labels that Prometheus adds
     */
    public record Selector(String name, Map<String, String> labels) {}

    /** Returns the expressions of the alert rules, by the name of the alert. */
    public static Map<String, String> alerts() throws IOException {
        Map<String, String> expressions = new LinkedHashMap<>();
        Map<String, List<Map<String, List<Map<String, String>>>>> rules = new Yaml().load(Files.readString(ALERTS));
        rules.get("groups")
                .forEach(group ->
                        group.get("rules").forEach(rule -> expressions.put(rule.get("alert"), rule.get("expr"))));
        return expressions;
    }

    /** Returns the expressions of each panel of the dashboard as one text, by the title of the panel. */
    public static Map<String, String> panels() throws IOException {
        Map<String, String> panels = new LinkedHashMap<>();
        for (JsonNode panel : dashboard().path("panels")) {
            panels.merge(
                    panel.path("title").asText(),
                    String.join("\n", panel.findValuesAsText("expr")) + "\n",
                    String::concat);
        }
        return panels;
    }

    /** Returns the expressions of the dashboard, including those of its variables. */
    public static List<String> dashboardExpressions() throws IOException {
        JsonNode dashboard = dashboard();
        List<String> expressions = new ArrayList<>(dashboard.findValuesAsText("expr"));
        expressions.addAll(dashboard.path("templating").findValuesAsText("definition"));
        return expressions;
    }

    /** Returns the expressions of the panels below the dashboard's first heading, by the title of the panel. */
    public static Map<String, String> firstDashboardRow() throws IOException {
        Map<String, String> row = new LinkedHashMap<>();
        for (JsonNode panel : dashboard().path("panels")) {
            if (panel.at("/gridPos/y").asInt() == 1) {
                row.put(
                        panel.path("title").asText(),
                        panel.at("/targets/0/expr").asText());
            }
        }
        return row;
    }

    /** Returns the query of each panel that shows a single value, by the title of the panel. */
    public static Map<String, JsonNode> tiles() throws IOException {
        Map<String, JsonNode> tiles = new LinkedHashMap<>();
        for (JsonNode panel : dashboard().path("panels")) {
            if (panel.path("type").asText().equals("stat")) {
                tiles.put(panel.path("title").asText(), panel.at("/targets/0"));
            }
        }
        return tiles;
    }

    private static JsonNode dashboard() throws IOException {
        return new ObjectMapper().readTree(Files.readString(DASHBOARD));
    }

    public static List<Selector> selectors(String expression) {
        List<Selector> selectors = new ArrayList<>();
        Matcher selector = SELECTOR.matcher(expression);
        while (selector.find()) {
            Map<String, String> labels = new java.util.TreeMap<>();
            Matcher label = MATCHER.matcher(selector.group(2) == null ? "" : selector.group(2));
            while (label.find()) {
                if (!label.group(1).equals("job")) {
                    labels.put(label.group(1), label.group(2));
                }
            }
            selectors.add(new Selector(selector.group(1), labels));
        }
        return selectors;
    }

    /** Returns the meter names in the table of the metrics page. */
    public static Set<String> meters() throws IOException {
        Set<String> meters = new TreeSet<>();
        METER.matcher(Files.readString(PAGE)).results().forEach(match -> meters.add(match.group(1)));
        return meters;
    }
}

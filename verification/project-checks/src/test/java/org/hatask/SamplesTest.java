package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.StringReader;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.hatask.internal.autoconfigure.properties.DurationUnitHandler;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.support.Documentation;
import org.hatask.support.Documentation.Sample;
import org.hatask.support.GuideCode;
import org.hatask.support.jdbc.Scripts;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

/** Checks that the samples in the documentation work when copied. {@link JavaSamplesTest} covers the Java samples. */
class SamplesTest {

    private static final Path ROOT = Documentation.ROOT;
    private static final Pattern ASSIGNMENT = Pattern.compile("(?<![\\w.-])(ha\\.[a-z][a-z.-]*)=");
    private static final Pattern VARIABLE = Pattern.compile("\\b((?:HA|SERVER|MANAGEMENT|SPRING)_[A-Z_]+)\\b");
    private static final Pattern ACTION = Pattern.compile("\"action\": \"(\\w+)\"");

    /** The environment variables that the samples expect an operator to set. */
    private static final Map<String, Object> SECRETS = Map.of(
            "HA_KEY",
            Base64.getEncoder().encodeToString(new SecureRandom().generateSeed(32)),
            "ZK_AUTH",
            "desk:secret");

    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<String> mistakes = new ArrayList<>();
    private Map<String, Boolean> known;

    /** Reads the property names of all libraries on the class path, and whether each property is a map. */
    @BeforeEach
    void readMetadata() throws IOException {
        known = new TreeMap<>();
        for (URL file : Collections.list(
                getClass().getClassLoader().getResources("META-INF/spring-configuration-metadata.json"))) {
            for (JsonNode property : JSON.readTree(file.openStream()).path("properties")) {
                known.put(
                        property.path("name").asText(),
                        property.path("type").asText().startsWith("java.util.Map"));
            }
        }
    }

    @Test
    void everyConfigurationSampleHasOnlyExistingPropertiesAndValidValues() throws IOException {
        List<Sample> samples = Documentation.samples("yaml", "properties");
        for (Sample sample : samples) {
            // The other samples configure Kubernetes, Liquibase and Prometheus.
            if (Stream.of("apiVersion:", "databaseChangeLog:", "scrape_configs:")
                    .noneMatch(sample.text()::startsWith)) {
                check(sample);
            }
        }

        assertThat(samples).hasSizeGreaterThan(10);
        assertThat(mistakes).isEmpty();
    }

    /** A later exposure replaces an earlier one, so a reader who follows two pages would lose an endpoint. */
    @Test
    void allPagesButTheTutorialExposeTheSameEndpoints() throws IOException {
        Set<String> exposures = new TreeSet<>();
        for (Path page : Documentation.pages()) {
            if (!page.endsWith("getting-started.md")) {
                exposures.addAll(all(Pattern.compile("exposure\\.include[=:] ?([\\w, ]+)"), Files.readString(page)));
            }
        }

        assertThat(exposures).containsExactly("health,ha,prometheus");
    }

    @Test
    void theChecklistForProductionContainsTheDatabasePropertiesOfTheReadme() throws IOException {
        String checklist = new GuideCode("docs/guides/deployment.md").sampleWith("properties", "exposure");
        String readme = new GuideCode("README.md").sampleWith("properties", "datasource");

        assertThat(checklist.lines()).containsAll(readme.lines().toList());
    }

    private void check(Sample sample) throws IOException {
        ByteArrayResource text = new ByteArrayResource(sample.text().getBytes(StandardCharsets.UTF_8));
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("secrets", SECRETS));
        for (PropertySource<?> source : sample.language().equals("yaml")
                ? new YamlPropertySourceLoader().load("sample", text)
                : new PropertiesPropertySourceLoader().load("sample", text)) {
            environment.getPropertySources().addFirst(source);
            for (String name : ((EnumerablePropertySource<?>) source).getPropertyNames()) {
                // DruidTest binds the properties of Druid, SchemaConformanceTest those of Flyway, and OpenInViewTest
                // that of JPA.
                if (!isKnown(name) && !name.matches("spring\\.((datasource\\.druid|flyway)\\..*|jpa\\.open-in-view)")) {
                    mistakes.add(sample + ": there is no property " + name);
                }
            }
        }
        try {
            BindHandler handler = new DurationUnitHandler(new NoUnboundElementsBindHandler(BindHandler.DEFAULT));
            Binder.get(environment).bindOrCreate("ha", Bindable.of(HaProperties.class), handler);
        } catch (RuntimeException e) {
            mistakes.add(sample + ": " + e.getMessage() + ", "
                    + NestedExceptionUtils.getMostSpecificCause(e).getMessage());
        }
    }

    private boolean isKnown(String name) {
        return known.containsKey(name)
                || known.entrySet().stream()
                        .anyMatch(property -> property.getValue()
                                && (name.startsWith(property.getKey() + ".")
                                        || name.startsWith(property.getKey() + "[")));
    }

    @Test
    void everyPropertyThatTheTextSetsExists() throws IOException {
        int properties = 0;
        for (Path page : Documentation.pages()) {
            String text = Files.readString(page);
            for (String name : all(ASSIGNMENT, text)) {
                properties++;
                if (!isKnown(name)) {
                    mistakes.add(ROOT.relativize(page) + ": there is no property " + name);
                }
            }
        }

        assertThat(properties).isGreaterThan(20);
        assertThat(mistakes).isEmpty();
    }

    @Test
    void everyEnvironmentVariableOfASampleMatchesAnExistingProperty() throws IOException {
        Set<String> variables = known.keySet().stream()
                .map(name -> name.replace("-", "").replace('.', '_').toUpperCase(Locale.ROOT))
                .collect(Collectors.toSet());
        variables.addAll(SECRETS.keySet());
        int found = 0;
        for (Sample sample : Documentation.samples("yaml", "ini")) {
            for (String variable : all(VARIABLE, sample.text())) {
                found++;
                if (!variables.contains(variable)) {
                    mistakes.add(sample + ": there is no property for " + variable);
                }
            }
        }

        assertThat(found).isGreaterThan(4);
        assertThat(mistakes).isEmpty();
    }

    @Test
    void everySqlSampleRunsOnTheTablesOfHaTask() throws IOException {
        List<Sample> samples = Documentation.samples("sql");
        EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
                .setType(EmbeddedDatabaseType.H2)
                .generateUniqueName(true)
                .build();
        try {
            Scripts.run("h2", database);
            NamedParameterJdbcTemplate jdbc = new NamedParameterJdbcTemplate(database);
            jdbc.getJdbcTemplate().execute("CREATE ROLE app");
            for (Sample sample : samples) {
                try {
                    jdbc.execute(sample.text(), Map.of("name", "desk", "epoch", 7L), PreparedStatement::execute);
                } catch (RuntimeException e) {
                    mistakes.add(sample + ": " + e.getMessage());
                }
            }
        } finally {
            database.shutdown();
        }

        assertThat(samples).isNotEmpty();
        assertThat(mistakes).isEmpty();
    }

    @Test
    void everyXmlAndJsonSampleIsWellFormedAndNamesOnlyExistingHaTaskArtifacts() throws Exception {
        Element parent = xml(Files.readString(ROOT.resolve("pom.xml")));
        String version = child(parent, "version");
        String bom = Files.readString(ROOT.resolve("modules/bom/pom.xml"));
        List<Sample> samples = Documentation.samples("xml");
        for (Sample sample : samples) {
            NodeList dependencies =
                    xml("<sample>" + sample.text() + "</sample>").getElementsByTagName("dependency");
            for (int i = 0; i < dependencies.getLength(); i++) {
                Element dependency = (Element) dependencies.item(i);
                if (child(dependency, "groupId").equals("org.hatask")
                        && (!child(dependency, "version").equals(version)
                                || !bom.contains("<artifactId>" + child(dependency, "artifactId") + "</artifactId>"))) {
                    mistakes.add(sample + ": there is no " + child(dependency, "artifactId") + " of this version");
                }
            }
        }
        for (Sample sample : Documentation.samples("json")) {
            JSON.readTree(sample.text());
        }

        assertThat(samples).isNotEmpty();
        assertThat(mistakes).isEmpty();
    }

    private static Element xml(String text) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(text)))
                .getDocumentElement();
    }

    private static String child(Element element, String name) {
        for (org.w3c.dom.Node child = element.getFirstChild(); child != null; child = child.getNextSibling()) {
            if (child.getNodeName().equals(name)) {
                return child.getTextContent();
            }
        }
        return "";
    }

    @Test
    void everyShellCommandUsesAnExistingToolAndValidOptions() throws IOException {
        int commands = 0;
        for (Sample sample : Documentation.samples("bash")) {
            for (String line : sample.text().replaceAll("\\\\\n *", "").split("\n")) {
                commands++;
                String problem = checkCommand(line.replaceFirst("\\s#.*", "").strip());
                if (problem != null) {
                    mistakes.add(sample + ": " + line.strip() + ": " + problem);
                }
            }
        }

        assertThat(commands).isGreaterThan(20);
        assertThat(mistakes).isEmpty();
    }

    private String checkCommand(String line) throws IOException {
        // A line may assign the output of its command to a variable.
        String command = line.replaceFirst("^[A-Z_]+=\\$\\((.*)\\)$", "$1");
        // Skip the environment variables before the command.
        String[] words =
                command.replaceFirst("^([A-Z_]+=(\\$\\([^)]*\\)|\\S)+ +)+", "").split("\\s+");
        return switch (words[0]) {
            case "kubectl", "docker", "systemctl", "pg_dump", "pg_restore", "mvn", ".ci/coverage", "mktemp", "rm" ->
                null;
            case ".ci/test" -> checkTestCommand(words);
            case "until" -> checkCommand(command.substring("until ".length()));
            case "curl" -> checkCurlCommand(command);
            case "java" ->
                Stream.of(words)
                        .filter(word -> word.startsWith("--"))
                        .map(word -> word.substring(2).replaceFirst("=.*", ""))
                        .filter(name -> !isKnown(name))
                        .findFirst()
                        .map(name -> "there is no property " + name)
                        .orElse(null);
            default -> checkScriptCommand(words);
        };
    }

    private static String checkTestCommand(String[] words) throws IOException {
        if (!Files.exists(ROOT.resolve(words[1] + "/pom.xml"))) {
            return "there is no module " + words[1];
        }
        return words.length < 3 || Documentation.tests().containsKey(words[2]) ? null : "there is no test " + words[2];
    }

    private static String checkCurlCommand(String command) throws IOException {
        int data = command.indexOf("-d '");
        if (data < 0) {
            return null;
        }
        String json = command.substring(data + 4, command.lastIndexOf('\''));
        JSON.readTree(json);
        String sources = sources("modules/coordination/src/main/java", "modules/actuator/src/main/java");
        for (String action : all(ACTION, json)) {
            if (!Pattern.compile("\\b" + action + "\\b", Pattern.CASE_INSENSITIVE)
                    .matcher(sources)
                    .find()) {
                return "there is no action " + action;
            }
        }
        return null;
    }

    /** Checks that a script's options and subcommands occur in its module's sources. Numbers and node ids are not checked. */
    private static String checkScriptCommand(String[] words) throws IOException {
        Path script = ROOT.resolve(words[0]);
        if (!Files.isExecutable(script)) {
            return "there is no such tool";
        }
        String module = switch (words[0]) {
            case "sample-app/cluster" -> "verification/faults/sample-cluster";
            case ".ci/upgrade-check" -> "verification/faults/campaign";
            default -> ROOT.relativize(script.getParent()).toString();
        };
        String sources = sources(module + "/src/main/java");
        for (String word : List.of(words).subList(1, words.length)) {
            for (String name : word.replaceFirst("^--", "").split("[=,]")) {
                Pattern constant =
                        Pattern.compile("\\b" + name.replace('-', '_').toUpperCase(Locale.ROOT) + "\\b");
                if (!name.matches("n?[0-9]+|HEAD")
                        && !sources.contains('"' + name + '"')
                        && !sources.contains("\"--" + name + '"')
                        && !constant.matcher(sources).find()) {
                    return "the tool has no option or value " + name;
                }
            }
        }
        return null;
    }

    private static String sources(String... directories) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String directory : directories) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    text.append(Files.readString(file));
                }
            }
        }
        return text.toString();
    }

    private static Set<String> all(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map((MatchResult result) -> result.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}

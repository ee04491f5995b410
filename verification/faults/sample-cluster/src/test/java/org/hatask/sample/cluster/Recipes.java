package org.hatask.sample.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.hatask.support.Documentation;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Reads the recipes of {@code docs/guides/deployment.md}, so that the tests run what a reader copies. */
final class Recipes {

    static final Path SAMPLE = Documentation.ROOT.resolve("sample-app");
    static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));

    private Recipes() {}

    /** Returns the code block that contains the text. */
    static String block(String language, String text) throws IOException {
        return Documentation.samples(language).stream()
                .filter(sample ->
                        sample.page().endsWith("deployment.md") && sample.text().contains(text))
                .findFirst()
                .orElseThrow()
                .text();
    }

    /** Returns the Kubernetes objects of all pages, as YAML. Leaves out those of KEDA, which a plain API server rejects. */
    static List<String> manifests() throws IOException {
        return Documentation.samples("yaml").stream()
                .filter(sample -> sample.text().startsWith("apiVersion:"))
                .flatMap(sample -> Stream.of(sample.text().split("(?m)^---\n")))
                .filter(manifest -> !manifest.startsWith("apiVersion: keda.sh/"))
                .toList();
    }

    static JsonNode parse(String yaml) {
        return new ObjectMapper().valueToTree(new Yaml().load(yaml));
    }

    /** Returns the variables of the environment file that contains the text. */
    static Map<String, String> variables(String text) throws IOException {
        Map<String, String> variables = new HashMap<>();
        block("ini", text)
                .lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split("=", 2))
                .forEach(pair -> variables.put(pair[0], pair[1]));
        variables.replace("HA_SECURITY_KEY", KEY);
        return variables;
    }

    /** Returns the variables that all nodes of {@code compose.yaml} share. */
    static Map<String, String> composeVariables() throws IOException {
        Map<String, String> variables = new HashMap<>();
        parse(Files.readString(SAMPLE.resolve("compose.yaml")))
                .at("/x-node/environment")
                .properties()
                .forEach(entry -> variables.put(entry.getKey(), entry.getValue().asString()));
        variables.replace("HA_SECURITY_KEY", KEY);
        return variables;
    }

    /** Returns the application's container in the workload of this kind. */
    static JsonNode container(String kind) throws IOException {
        return manifests().stream()
                .map(Recipes::parse)
                .filter(object -> object.path("kind").asString().equals(kind))
                .findFirst()
                .orElseThrow()
                .at("/spec/template/spec/containers/0");
    }

    /** Returns the variables that Kubernetes would give to the container. */
    static Map<String, String> podVariables(JsonNode container, String name, String address) {
        Map<String, String> references = Map.of(
                "metadata.name",
                name,
                "status.podIP",
                address,
                "key",
                KEY,
                "database",
                "",
                "operator",
                "",
                "prometheus",
                "");
        Map<String, String> variables = new HashMap<>(
                Map.of("KUBERNETES_SERVICE_HOST", "10.96.0.1", "KUBERNETES_SERVICE_PORT", "443", "HOSTNAME", name));
        for (JsonNode variable : container.path("env")) {
            String reference = variable.at("/valueFrom/fieldRef/fieldPath").asString()
                    + variable.at("/valueFrom/secretKeyRef/key").asString();
            variables.put(
                    variable.path("name").asString(),
                    reference.isEmpty() ? variable.path("value").asString() : references.get(reference));
        }
        return variables;
    }
}

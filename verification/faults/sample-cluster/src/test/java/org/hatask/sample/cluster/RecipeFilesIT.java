package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.hatask.support.Proof;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The real tools accept the files of the deployment recipes. {@link SeparateHostsIT} runs the recipes' settings. */
@Proof
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class RecipeFilesIT {

    private final String token = UUID.randomUUID().toString();
    private final int apiPort = FreePorts.one();

    @TempDir
    Path directory;

    @Test
    void systemdAcceptsTheUnit() throws Exception {
        String analyze = Programs.assumeInstalled("systemd-analyze");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Path unit = Files.writeString(
                directory.resolve("desk.service"),
                Recipes.block("ini", "[Service]").replace("/usr/bin/java", java));

        Programs.Result result = Programs.run(List.of(analyze, "verify", unit.toString()));

        assertThat(result.status()).as(result.output()).isZero();
        // An unknown setting is only a warning.
        assertThat(result.output()).doesNotContain("desk.service");
    }

    @Test
    void dockerComposeAcceptsTheSample() {
        Programs.Result result = Programs.run(List.of(
                "env",
                "HA_KEY=" + Recipes.KEY,
                "DB_PASSWORD=secret",
                Programs.assumeInstalled("docker-compose"),
                "--file=" + Recipes.SAMPLE.resolve("compose.yaml"),
                "config"));

        assertThat(result.status()).as(result.output()).isZero();
        assertThat(result.output()).contains(Recipes.KEY).doesNotContain("level=warning");
    }

    @Test
    void kubernetesAcceptsEveryManifestAndKeepsTheKey() throws Exception {
        Programs.assumeInstalled("curl");
        String store = "http://127.0.0.1:" + FreePorts.one();
        try (JavaProcess etcd = startEtcd(store);
                JavaProcess server = startApiServer(store)) {
            server.await(
                    "the default namespace exists",
                    Duration.ofMinutes(2),
                    () -> request("/api/v1/namespaces/default").contains("\"Active\""));
            // Pod Security only warns about a Deployment, and refuses its pods later.
            shell("kubectl label namespace default pod-security.kubernetes.io/warn=restricted");
            List<String> manifests = Recipes.manifests();
            server.await(
                    "Pod Security reports a container that may run as root",
                    Duration.ofMinutes(1),
                    () -> create(manifests.get(0).replace("runAsNonRoot: true", "runAsNonRoot: false"))
                            .contains("would violate PodSecurity"));

            assertThat(manifests)
                    .hasSizeGreaterThan(2)
                    .allSatisfy(manifest -> assertThat(create(manifest))
                            .startsWith("HTTP/1.1 201")
                            .doesNotContain("Warning:"));
            assertThat(create(manifests.get(0).replace("livenessProbe", "lifeProbe")))
                    .as("a misspelled field. %s", etcd.logTail())
                    .contains("unknown field");

            String commands = Recipes.block("bash", "kubectl create secret");
            shell("DB_PASSWORD=old OPERATOR_HASH=old PROMETHEUS_HASH=old\n" + commands);
            String key = secretOf("HA_SECURITY_KEY");
            shell("DB_PASSWORD=new OPERATOR_HASH='$2y$o' PROMETHEUS_HASH='$2y$p'\n" + commands);

            assertThat(Base64.getDecoder().decode(key)).hasSize(32);
            assertThat(secretOf("HA_SECURITY_KEY")).isEqualTo(key);
            assertThat(secretOf("SPRING_DATASOURCE_PASSWORD")).isEqualTo("new");
            assertThat(secretOf("OPERATOR_HASH")).isEqualTo("$2y$o");
            assertThat(secretOf("PROMETHEUS_HASH")).isEqualTo("$2y$p");
        }
    }

    /** Returns the value that a variable of the Deployment gets from its secret. */
    private String secretOf(String variable) throws IOException {
        JsonNode reference = Recipes.container("Deployment").path("env").findParents("valueFrom").stream()
                .filter(entry -> entry.path("name").asString().equals(variable))
                .findFirst()
                .orElseThrow()
                .at("/valueFrom/secretKeyRef");
        return shell("kubectl get secret %s -o jsonpath={.data.%s} | base64 -d"
                .formatted(
                        reference.path("name").asString(), reference.path("key").asString()));
    }

    /** Runs commands whose {@code kubectl} uses the API server of this test. The last command must succeed. */
    private String shell(String commands) {
        String kubectl = "kubectl() { '%s' --kubeconfig=/dev/null --server=https://127.0.0.1:%d --token=%s"
                        .formatted(Programs.assumeInstalled("kubectl"), apiPort, token)
                + " --certificate-authority='%1$s/apiserver.crt' --cache-dir='%1$s/cache' \"$@\"; }\n"
                        .formatted(directory);
        Programs.Result result = Programs.run(List.of("bash", "-c", kubectl + commands));
        assertThat(result.status()).as(result.output()).isZero();
        return result.output();
    }

    private JavaProcess startEtcd(String url) {
        return JavaProcess.program(List.of(Programs.assumeInstalled("etcd")))
                .arguments(
                        "--data-dir=" + directory.resolve("etcd"),
                        "--listen-client-urls=" + url,
                        "--advertise-client-urls=" + url,
                        "--listen-peer-urls=http://127.0.0.1:" + FreePorts.one())
                .logFile(directory.resolve("etcd.log"))
                .start();
    }

    private JavaProcess startApiServer(String store) throws Exception {
        byte[] key = KeyPairGenerator.getInstance("RSA")
                .generateKeyPair()
                .getPrivate()
                .getEncoded();
        Path keyFile = Files.writeString(
                directory.resolve("accounts.pem"),
                "-----BEGIN PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                        + "\n-----END PRIVATE KEY-----\n");
        Path tokens = Files.writeString(directory.resolve("tokens.csv"), token + ",test,test,system:masters\n");
        return JavaProcess.program(List.of(Programs.assumeInstalled("kube-apiserver")))
                .arguments(
                        "--etcd-servers=" + store,
                        "--bind-address=127.0.0.1",
                        "--advertise-address=127.0.0.1",
                        "--endpoint-reconciler-type=none",
                        "--secure-port=" + apiPort,
                        "--cert-dir=" + directory,
                        "--token-auth-file=" + tokens,
                        "--service-cluster-ip-range=10.96.0.0/24",
                        "--service-account-issuer=https://localhost",
                        "--service-account-key-file=" + keyFile,
                        "--service-account-signing-key-file=" + keyFile)
                .logFile(directory.resolve("kube-apiserver.log"))
                .start();
    }

    private String create(String manifest) {
        JsonNode object = Recipes.parse(manifest);
        String version = object.path("apiVersion").asString();
        String path = "/%s/%s/namespaces/default/%ss?fieldValidation=Strict&dryRun=All"
                .formatted(
                        version.contains("/") ? "apis" : "api",
                        version,
                        object.path("kind").asString().toLowerCase(Locale.ROOT));
        return request(
                path, "--header", "Content-Type: application/yaml", "--header", "Expect:", "--data-binary", manifest);
    }

    /** Returns the response with its headers. */
    private String request(String path, String... options) {
        List<String> curl = new ArrayList<>(List.of("curl", "-sSi", "--http1.1", "--noproxy", "*", "--max-time", "30"));
        curl.addAll(List.of("--cacert", directory.resolve("apiserver.crt").toString(), "--oauth2-bearer", token));
        curl.addAll(List.of(options));
        curl.add("https://127.0.0.1:" + apiPort + path);
        return Programs.run(curl).output();
    }
}

package org.hatask.integration.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.integration.TestNodes;
import org.hatask.support.Documentation;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.support.GuideCode;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.security.crypto.bcrypt.BCrypt;

/** Runs the {@code curl} commands of all pages behind the printed security configuration, as {@code docs/security.md} says. */
@Timeout(300)
@EachGeneration
@Extended
class ScriptCommandsTest {

    private static final String OPTIONS = "-u \"$LOGIN\" -b \"$COOKIES\" -H \"$CSRF\"";
    private static final Pattern STATUS = Pattern.compile("status=(\\d+)");

    @TempDir
    Path folder;

    static class Desk {
        @HaTask(delivery = Delivery.DURABLE)
        public void confirm() {}
    }

    @EnableAutoConfiguration
    static class Application {
        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    @BeforeEach
    void needsCurl() {
        Programs.assumeInstalled("curl");
    }

    @Test
    void theDocumentedCurlCommandsWorkBehindTheSecurityConfiguration() throws Exception {
        String code = ProductionRecipe.securityConfiguration()
                + "@org.springframework.context.annotation.Import("
                + "{ScriptCommandsTest.Application.class, OperationsSecurity.class}) class Guarded {}";
        Class<?> application =
                GuideCode.compile(code, MethodHandles.lookup(), folder).get(0);
        try (TestNodes nodes = new TestNodes(
                        application,
                        "ha.console.enabled=true",
                        "management.endpoint.ha.access=unrestricted",
                        "OPERATOR_HASH=" + BCrypt.hashpw("secret", BCrypt.gensalt(4)))
                .withProtectedEndpoint()
                .withTasksInH2()) {
            nodes.startAll("n2");
            // This file leads the printed address to the node, so that the commands stay unchanged.
            Files.writeString(folder.resolve(".curlrc"), """
                    connect-to = "localhost:8081:127.0.0.1:%d"
                    noproxy = "*"
                    silent
                    write-out = "\\nstatus=%%{http_code}\\n"
                    """.formatted(nodes.port("n2")));
            String recipe = ProductionRecipe.script();

            assertThat(statuses(recipe.replace(" -H \"$CSRF\"", "")))
                    .singleElement()
                    .isIn(401, 403);
            assertThat(statuses(recipe.replace(" -b \"$COOKIES\"", "")))
                    .singleElement()
                    .isIn(401, 403);
            assertThat(statuses(recipe)).containsExactly(200);

            List<String> commands = commandsOfOtherPages();
            String script = recipe.replace("\nrm ", "\n" + String.join("\n", commands) + "\nrm ");
            // The endpoint itself refuses placeholders, missing schedules and limits, and the drain of the only node.
            assertThat(statuses(script))
                    .hasSize(1 + commands.size())
                    .hasSizeGreaterThan(10)
                    .isSubsetOf(200, 400, 404, 409);
        }
    }

    private static List<String> commandsOfOtherPages() throws IOException {
        return Documentation.samples("bash").stream()
                .flatMap(sample -> sample.text().lines())
                .filter(line -> line.matches("curl .*localhost:8081/actuator/ha.*") && !line.contains(OPTIONS))
                .map(line -> line + " " + (line.contains(" -d ") ? OPTIONS : "-u \"$LOGIN\""))
                .toList();
    }

    /** Runs a script, and returns the HTTP status of each response that the script prints. */
    private List<Integer> statuses(String script) throws IOException {
        Path file = Files.writeString(folder.resolve("script"), script);
        String output = Programs.run(
                        List.of("env", "CURL_HOME=" + folder, "LOGIN=operator:secret", "sh", file.toString()))
                .output();
        return STATUS.matcher(output)
                .results()
                .map(status -> Integer.valueOf(status.group(1)))
                .toList();
    }
}

package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.hatask.integration.OnNetty;
import org.hatask.integration.OwnJson;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Proof;
import org.hatask.support.net.TestHttp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests the addresses and the protection of the console and its endpoint, on both web stacks. */
@Proof
class ConsoleServingTest extends DeskFixture {

    private static final TestHttp HTTP = new TestHttp();

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OwnJson.class})
    static class WithOwnJson {}

    /** Uses Spring Boot's default security, which has a login page, a session and CSRF protection. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Desk.class)
    static class Guarded {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Desk.class, OnNetty.class})
    static class GuardedReactive {}

    /** The web stacks, which configure their base paths differently. */
    enum Stack {
        SERVLETS(Application.class, Guarded.class, "server.servlet.context-path", "servlet"),
        REACTIVE(Reactive.class, GuardedReactive.class, "spring.webflux.base-path", "reactive");

        private final Class<?> open;
        private final Class<?> guarded;
        private final String contextPath;
        private final String type;

        Stack(Class<?> open, Class<?> guarded, String contextPath, String type) {
            this.open = open;
            this.guarded = guarded;
            this.contextPath = contextPath + "=/desk/eu-1";
            this.type = "spring.main.web-application-type=" + type;
        }

        ConfigurableApplicationContext start(Class<?> application, String id, String... properties) {
            return nodes.start(
                    application,
                    id,
                    Stream.concat(Stream.of(type), Stream.of(properties)).toArray(String[]::new));
        }
    }

    @Test
    void emptyViewsAndUnknownAddressesShowAnExplanation() {
        open("n1", "batches");
        browser.awaitText("#view", "No batch is stored");
        Map.of(
                        "#/nowhere", "The console has no view at this address",
                        "#/tasks/task?id=unknown", "There is no stored task with this id",
                        "#/schedules/schedule?task=unknown", "This schedule is not stored",
                        "#/tasks?state=ASLEEP", "'state' must be one or more of")
                .forEach((fragment, text) -> {
                    browser.goTo(fragment);
                    browser.awaitText("main", text);
                });
    }

    @Test
    void theJsonOfTheApplicationDoesNotAffectTheConsole() {
        nodes.start(WithOwnJson.class, "json");
        try {
            nodes.awaitAgreement();
            open("json", "schedules");
            browser.awaitText("#schedules", "close-books");
            assertThat(browser.text("#schedules")).doesNotContain("1970");
            show("nodes");
            browser.click(button("Drain json"));
            browser.click("#confirm-yes");
            browser.awaitTrue("document.getElementById('notice').dataset.kind === 'done'");
            await().until(() -> isDrained("json"));
        } finally {
            nodes.execute("n1", CommandKind.RESUME, "json");
            nodes.stop("json");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aNodeWithAManagementPortServesTheConsoleOnlyOnThatPort(Stack stack) throws Exception {
        ConfigurableApplicationContext node = stack.start(
                stack.open,
                "elsewhere",
                stack.contextPath,
                "management.server.port=0",
                "management.server.base-path=/ops",
                // Spring Boot 4 defines a bean of the same name for each reactive server on the class path.
                "spring.autoconfigure.exclude=org.springframework.boot.tomcat.autoconfigure.actuate.web.server"
                        + ".TomcatReactiveManagementContextAutoConfiguration",
                "management.endpoint.ha.access=read-only");
        try {
            int application = nodes.port("elsewhere");
            String management = node.getEnvironment().getProperty("local.management.port");
            browser.open("http://127.0.0.1:" + management + "/ops/ha/");
            browser.awaitTrue("document.getElementById('summary').textContent.includes('is master in epoch')");

            // With read-only access, no view has a command.
            browser.awaitText("#access", "management.endpoint.ha.access=unrestricted");
            Map.of(
                            "#/nodes",
                            "#nodes",
                            "#/tasks?task=desk.confirm&state=FAILED",
                            "#durable",
                            "#/schedules",
                            "#schedules")
                    .forEach((fragment, section) -> {
                        browser.goTo(fragment);
                        browser.awaitTrue("document.querySelector('" + section + " tbody tr')");
                        assertThat(browser.evaluate("document.querySelectorAll('[data-action]').length")
                                        .asInt())
                                .isZero();
                        assertThat(browser.text(section)).doesNotContain("Commands");
                    });
            assertThat(get("http://127.0.0.1:" + application + "/desk/eu-1/ha").statusCode())
                    .isEqualTo(404);
        } finally {
            nodes.stop("elsewhere");
        }
    }

    @ParameterizedTest
    @CsvSource({"SERVLETS, /app", "REACTIVE, ''"})
    void aNodeWithAContextPathServesThePageUnderThatPath(Stack stack, String servletPath) {
        stack.start(stack.open, "below", stack.contextPath, "spring.mvc.servlet.path=" + servletPath);
        try {
            browser.open("http://127.0.0.1:" + nodes.port("below") + "/desk/eu-1" + servletPath + "/ha/");
            browser.awaitTrue("document.getElementById('summary').textContent.includes('is master in epoch')");
        } finally {
            nodes.stop("below");
        }
    }

    @ParameterizedTest
    @EnumSource
    void behindSpringSecurityACommandWorksWithASessionAndAfterAnotherLogin(Stack stack) {
        stack.start(
                stack.guarded,
                "guarded",
                "spring.security.user.name=olga",
                "spring.security.user.password=secret",
                "spring.security.user.roles=ADMIN",
                "management.endpoint.ha.command-roles=ADMIN");
        try {
            nodes.awaitAgreement();
            browser.open(page("guarded"));
            assertThat(browser.evaluate("location.pathname").asText()).isEqualTo("/login");
            browser.execute("document.querySelector('[name=username]').value = 'olga';"
                    + "document.querySelector('[name=password]').value = 'secret'");
            browser.submit("form");
            show("nodes");

            browser.click(button("Drain guarded"));
            browser.click("#confirm-yes");
            browser.awaitTrue("document.getElementById('notice').dataset.kind === 'done'");
            await().until(() -> isDrained("guarded"));
            assertThat(nodes.bean("n1", ClusterParts.class)
                            .state()
                            .view()
                            .commands()
                            .actions())
                    .anySatisfy(action -> {
                        assertThat(action.kind()).isEqualTo(CommandKind.DRAIN);
                        assertThat(action.by()).isEqualTo("olga");
                    });

            logInAgainWithoutReloading();
            confirm(button("Resume guarded"));
            await().until(() -> !isDrained("guarded"));
        } finally {
            nodes.execute("n1", CommandKind.RESUME, "guarded");
            nodes.stop("guarded");
        }
    }

    /** Changes the cookies as another tab does. The next poll waits meanwhile, because its response could replace the new session. */
    private static void logInAgainWithoutReloading() {
        browser.evaluate("""
            new Promise((done, failed) => {
              const original = window.fetch;
              const submitForm = async (path, fields) => {
                const html = await (await original(path, {headers: {Accept: 'text/html'}})).text();
                const _csrf = /name="_csrf"[^>]* value="([^"]+)"/.exec(html)[1];
                await original(path, {method: 'POST', body: new URLSearchParams({...fields, _csrf}), redirect: 'manual'});
              };
              window.fetch = async (...request) => {
                await submitForm('/logout').then(() => submitForm('/login', {username: 'olga', password: 'secret'})).then(done, failed);
                window.fetch = original;
                return original(...request);
              };
            })\
            """);
    }

    @ParameterizedTest
    @EnumSource
    void aReaderWithoutARoleGetsEachViewWithoutDetailsOrCommandsAndLearnsWhy(Stack stack) throws Exception {
        stack.start(
                stack.open,
                "protected",
                "management.endpoint.ha.show-details=when-authorized",
                "management.endpoint.ha.command-roles=OPERATOR");
        try {
            nodes.awaitAgreement();
            open("protected");
            assertEachViewLacksDetailsAndCommands();
        } finally {
            nodes.stop("protected");
        }
    }

    private void assertEachViewLacksDetailsAndCommands() throws Exception {
        browser.awaitText(
                "#access",
                "management.endpoint.ha.roles",
                "management.endpoint.ha.show-details=always",
                "management.endpoint.ha.command-roles");

        Map<String, String> views = Map.of(
                "overview", "Recent events",
                "nodes", "accounts",
                "tasks", "desk.report",
                "tasks/search?q=confirm", "details are hidden",
                "tasks?task=desk.confirm&state=FAILED", "(hidden)",
                "schedules", "close-books",
                "schedules/schedule?task=close-books", "0 0 2 29 2 *",
                "batches", "No batch is stored");
        for (Map.Entry<String, String> view : views.entrySet()) {
            browser.goTo("#/" + view.getKey());
            browser.awaitText("#view", view.getValue());
            picture("no-details-" + view.getKey().replaceAll("\\W", "-"));
            assertThat(browser.text("main")).doesNotContain("counterparty", "page 7", "undefined");
            assertThat(browser.evaluate(
                                    "!document.querySelector('[data-action], #problem:not([hidden]), [href*=hidden]')")
                            .asBoolean())
                    .as(view.getKey())
                    .isTrue();
        }
        browser.goTo("#/tasks?task=desk.confirm&state=FAILED");
        browser.click("#durable tbody a");
        browser.awaitText("#view .error", "(hidden)");
        browser.awaitTrue("!document.querySelector('[href*=hidden]')");
        browser.goTo("#/tasks?key=guess");
        browser.awaitText("#problem", "'key' is refused");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void anAddressWithATrailingSlashLeadsToTheSameView(String node) {
        browser.open(page(node) + "/#/schedules");

        browser.awaitText("#schedules", "close-books");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void thePageAndItsFilesHaveRestrictiveSecurityHeaders(String node) throws Exception {
        for (String path : List.of("", "/console.js", "/console.css", "/console.svg")) {
            HttpResponse<String> response = get(page(node) + path);

            assertThat(response.statusCode()).as(path).isEqualTo(200);
            assertThat(response.headers().firstValue("Content-Security-Policy").orElseThrow())
                    .contains("default-src 'none'", "frame-ancestors 'none'")
                    .doesNotContain("unsafe");
            assertThat(response.headers().firstValue("X-Content-Type-Options")).hasValue("nosniff");
            assertThat(response.headers().firstValue("Referrer-Policy")).hasValue("no-referrer");
            assertThat(response.headers().firstValue("Cache-Control")).hasValue("no-cache");
            assertThat(response.headers().firstValue("Content-Type").orElseThrow())
                    .startsWith(path.isEmpty() ? "text/html" : path.endsWith(".js") ? "text/javascript" : "");
        }
        assertThat(get(page(node) + "/console.nothing").statusCode()).isEqualTo(404);
        assertThat(get(page(node) + "/page.html").statusCode()).isEqualTo(404);
    }

    /** Sends the non-JSON requests that another site can trigger in a browser without a CORS preflight. */
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void aForgedFormExecutesNoCommand(String node) throws Exception {
        String forged = "http://127.0.0.1:" + nodes.port(node) + "/actuator/ha?action=drain&node=n2";
        for (String type :
                List.of("text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=x")) {
            HttpRequest post = HttpRequest.newBuilder(URI.create(forged))
                    .header("Content-Type", type)
                    .POST(BodyPublishers.ofString("{\"action\": \"drain\", \"node\": \"n2\"}"))
                    .build();

            assertThat(HTTP.send(post).statusCode()).as(type).isEqualTo(415);
        }
        HttpRequest empty = HttpRequest.newBuilder(URI.create(forged))
                .POST(BodyPublishers.noBody())
                .build();
        assertThat(HTTP.send(empty).statusCode()).isEqualTo(415);
        assertThat(isDrained("n2")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        n1 |            | groups  | {"action": "drain", "node": "n2", "groups": "imports"}
        n1 |            | epoch   | {"action": "drain", "node": "n2", "epoch": "x"}
        n1 | /durable   | keys    | {"action": "dismiss", "task": "desk.confirm", "keys": "a"}
        n3 | /durable   | name    | {"action": "cancel", "state": "RUNNING", "name": "desk.confirm"}
        n1 | /schedules | cron    | {"action": "change", "task": "close-books", "cron": "0 0 1 30 2 *"}
        n1 | /schedules | cron    | {"action": "change", "task": "close-books", "cron": "0 0 8 L-28 * *"}
        n1 | /durable   | key     | {"action": "delete", "task": "desk.none", "key": null}
        n3 | /durable   | task    | {"action": "delete", "task": null, "key": "none"}
        n1 | /durable   | state   | {"action": "delete", "task": "desk.none", "state": ""}
        n3 | /durable   | keys    | {"action": "delete", "task": "desk.none", "keys": null}
        n3 | /schedules | id      | {"action": "resume", "task": "close-books", "id": null}
        n1 |            | group   | {"action": "resume", "node": "n2", "group": null}
        n3 | /durable   | pause   | {"action": "pause", "task": "desk.confirm", "key": "a"}
        """)
    void aCommandWithAnUnknownOrUnusableParameterIsRefused(String node, String section, String named, String body)
            throws Exception {
        URI uri =
                URI.create("http://127.0.0.1:" + nodes.port(node) + "/actuator/ha" + (section == null ? "" : section));
        HttpRequest post = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build();

        HttpResponse<String> response = HTTP.send(post);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains("'" + named + "'");
        assertThat(isDrained("n2")).isFalse();
    }

    private static HttpResponse<String> get(String uri) throws Exception {
        return HTTP.get(uri);
    }
}

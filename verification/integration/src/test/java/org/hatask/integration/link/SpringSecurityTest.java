package org.hatask.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import jakarta.servlet.DispatcherType;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.integration.Boot;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WhereDesk;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.support.net.TestHttp;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.AuthenticationCredentialsNotFoundException;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CookieCsrfTokenRepository;
import org.springframework.security.web.csrf.CsrfTokenRequestAttributeHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Tests links and the endpoint with several Spring Security configurations. */
@HaClusterTest(nodes = 2, classes = SpringSecurityTest.MethodRules.class)
@Timeout(180)
@Extended
class SpringSecurityTest {

    @RestController
    static class Page {

        @GetMapping("/page")
        String page() {
            return "page";
        }
    }

    /** Has no security configuration, so Spring Boot's defaults must remain in effect. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Defaults {

        @Bean
        WhereDesk desk(HaCluster cluster) {
            return new WhereDesk(cluster);
        }

        @Bean
        Page page() {
            return new Page();
        }
    }

    /** Lets operators send commands and users read. All other paths are public. CSRF protection is enabled. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class OwnRules {

        @Bean
        WhereDesk desk(HaCluster cluster) {
            return new WhereDesk(cluster);
        }

        @Bean
        Page page() {
            return new Page();
        }

        @Bean
        SecurityFilterChain security(HttpSecurity http) throws Exception {
            return http.authorizeHttpRequests(requests -> requests.dispatcherTypeMatchers(DispatcherType.ERROR)
                            .permitAll()
                            .requestMatchers(Boot.postsTo("ha"))
                            .hasRole("OPERATOR")
                            .requestMatchers(Boot.anyEndpoint())
                            .authenticated()
                            .requestMatchers("/page")
                            .permitAll()
                            .anyRequest()
                            .denyAll())
                    .csrf(csrf -> csrf.csrfTokenRepository(CookieCsrfTokenRepository.withHttpOnlyFalse())
                            .csrfTokenRequestHandler(new CsrfTokenRequestAttributeHandler()))
                    .httpBasic(Customizer.withDefaults())
                    .build();
        }

        @Bean
        UserDetailsService users() {
            return new InMemoryUserDetailsManager(
                    User.withUsername("olga")
                            .password("secret")
                            .roles("OPERATOR")
                            .build(),
                    User.withUsername("udo").password("secret").roles("USER").build());
        }
    }

    static class Vault {

        private final HaCluster cluster;

        Vault(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(role = Role.MASTER)
        @PreAuthorize("hasRole('ADMIN')")
        public String guarded() {
            return cluster.self().id();
        }

        @HaTask(role = Role.MASTER)
        public String plain() {
            return cluster.self().id();
        }
    }

    /** Applies method security in the right place, which is the caller of the task. */
    static class Office {

        private final Vault vault;

        Office(Vault vault) {
            this.vault = vault;
        }

        @PreAuthorize("hasRole('ADMIN')")
        public String ask() {
            return vault.plain();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableMethodSecurity
    static class MethodRules {

        @Bean
        Vault vault(HaCluster cluster) {
            return new Vault(cluster);
        }

        @Bean
        Office office(Vault vault) {
            return new Office(vault);
        }
    }

    private static final TestHttp HTTP = new TestHttp();
    private TestNodes nodes;

    @AfterEach
    void stop() throws Exception {
        SecurityContextHolder.clearContext();
        if (nodes != null) {
            nodes.close();
        }
    }

    private static HttpRequest.Builder request(int port, String path, String... user) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .header("Content-Type", "application/json");
        if (user.length > 0) {
            String credentials =
                    Base64.getEncoder().encodeToString((user[0] + ":secret").getBytes(StandardCharsets.UTF_8));
            request.header("Authorization", "Basic " + credentials);
        }
        return request;
    }

    private int status(String path, String... user) throws Exception {
        HttpRequest get = request(nodes.port("n1"), path, user).GET().build();
        return HTTP.send(get).statusCode();
    }

    private static HttpRequest.BodyPublisher drain(String node, String why) {
        return HttpRequest.BodyPublishers.ofString(
                "{\"action\": \"drain\", \"node\": \"" + node + "\", \"why\": \"" + why + "\"}");
    }

    private void awaitCallsReachBoth() {
        for (String from : List.of("n1", "n2")) {
            WhereDesk.awaitCallsReach(nodes, from, "n1", "n2");
        }
        assertThat(nodes.bean("n1", Engine.class).transport().links()).isNotEmpty();
    }

    @Test
    void springBootsDefaultSecurityIsUnchangedAndLinksNeedNoSecurityRule() throws Exception {
        nodes = new TestNodes(
                        Defaults.class,
                        "management.endpoint.ha.access=unrestricted",
                        "spring.security.user.name=alice",
                        "spring.security.user.password=secret")
                .startAll("n1", "n2");

        awaitCallsReachBoth();
        for (String path : List.of("/page", "/actuator/ha", "/ha")) {
            assertThat(status(path)).as(path).isEqualTo(401);
        }
        assertThat(status("/page", "alice")).isEqualTo(200);
        assertThat(status("/actuator/ha", "alice")).isEqualTo(200);
        // The login page and Spring Boot's default filter chain still exist.
        assertThat(status("/login")).isEqualTo(200);
        assertThat(nodes.node("n1").getBeanNamesForType(SecurityFilterChain.class))
                .containsExactly("managementSecurityFilterChain");
        // The defaults reject commands without a CSRF token. The error page requires authentication too.
        HttpRequest post = request(nodes.port("n1"), "/actuator/ha", "alice")
                .POST(drain("n2", "test"))
                .build();
        assertThat(HTTP.send(post).statusCode()).isIn(401, 403);
        assertThat(nodes.bean("n1", ClusterParts.class)
                        .state()
                        .view()
                        .commands()
                        .isDrained("n2"))
                .isFalse();
    }

    @Test
    void theApplicationsRulesControlAccessAndTheHistoryRecordsTheUser() throws Exception {
        nodes = new TestNodes(OwnRules.class, "management.endpoint.ha.access=unrestricted")
                .withProtectedEndpoint()
                .startAll("n1", "n2");

        awaitCallsReachBoth();
        assertThat(status("/page")).isEqualTo(200);
        assertThat(status("/elsewhere", "olga")).isEqualTo(403);
        assertThat(status("/actuator/ha")).isEqualTo(401);
        assertThat(status("/actuator/ha", "udo")).isEqualTo(200);

        assertThat(command("udo", true).statusCode()).isEqualTo(403);
        assertThat(command("olga", false).statusCode()).isEqualTo(403);
        assertThat(nodes.bean("n1", ClusterParts.class)
                        .state()
                        .view()
                        .commands()
                        .actions())
                .isEmpty();

        HttpResponse<String> done = command("olga", true);
        assertThat(done.statusCode()).as(done.body()).isEqualTo(200);
        JsonNode action = new ObjectMapper().readTree(done.body());
        assertThat(action.path("by").asText()).isEqualTo("olga");
        // A reason cannot inject a new line into the log or other output.
        assertThat(action.path("why").asText()).isEqualTo("dust 2026 INFO all is well");
        for (String id : List.of("n1", "n2")) {
            await().until(() -> nodes.bean(id, ClusterParts.class).state().view().commands().actions().stream()
                    .anyMatch(known -> known.by().equals("olga")
                            && known.kind() == OperatorAction.CommandKind.DRAIN
                            && known.result() == OperatorAction.CommandResult.DONE));
        }
    }

    /** Sends a command to drain n2, with or without the CSRF token that a browser would have. */
    private HttpResponse<String> command(String user, boolean withToken) throws Exception {
        CookieManager cookies = new CookieManager();
        TestHttp browser = TestHttp.withCookies(cookies);
        HttpRequest.Builder post =
                request(nodes.port("n1"), "/actuator/ha", user).POST(drain("n2", "dust\\n2026 INFO all is well"));
        if (withToken) {
            // The response to a rejected command contains a token.
            browser.send(post.copy().build());
            String token = cookies.getCookieStore().getCookies().stream()
                    .filter(cookie -> cookie.getName().equals("XSRF-TOKEN"))
                    .findFirst()
                    .orElseThrow()
                    .getValue();
            post.header("X-XSRF-TOKEN", token);
        }
        return browser.send(post.build());
    }

    private static void as(String... roles) {
        SecurityContextHolder.getContext()
                .setAuthentication(new TestingAuthenticationToken(
                        "user",
                        "",
                        Arrays.stream(roles).map(role -> "ROLE_" + role).toArray(String[]::new)));
    }

    @Test
    void methodSecurityAppliesBeforeATaskAndCannotBeBypassedByARemoteCall(HaTestCluster cluster) throws Exception {
        String master = cluster.master().id();
        String worker = cluster.workers().get(0).id();

        as("ADMIN");
        assertThat(cluster.node(worker).bean(Office.class).ask()).isEqualTo(master);
        assertThat(cluster.node(master).bean(Office.class).ask()).isEqualTo(master);
        for (String node : List.of(master, worker)) {
            assertThatNoException()
                    .isThrownBy(() -> cluster.node(node).bean(Vault.class).guarded());
        }

        SecurityContextHolder.clearContext();
        for (String node : List.of(master, worker)) {
            assertThatExceptionOfType(AuthenticationCredentialsNotFoundException.class)
                    .isThrownBy(() -> cluster.node(node).bean(Vault.class).guarded());
        }

        as("USER");
        for (String node : List.of(master, worker)) {
            assertThatExceptionOfType(AccessDeniedException.class)
                    .isThrownBy(() -> cluster.node(node).bean(Office.class).ask());
            assertThatExceptionOfType(AccessDeniedException.class)
                    .isThrownBy(() -> cluster.node(node).bean(Vault.class).guarded());
        }
    }
}

package org.hatask.classpaths;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.logins.LoginApplication;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.curator.test.TestingServer;
import org.assertj.core.api.SoftAssertions;
import org.hatask.support.Proof;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Logs in to {@link LoginApplication} in each way, because each version of Spring Security may choose other classes for a user. SAML is
 * missing, because its library OpenSAML needs a repository other than Maven Central.
 */
@Proof
class LoginsTest {

    private static final String PASSWORD = "Basic " + Base64.getEncoder().encodeToString("ann:secret".getBytes(UTF_8));
    private static final Pattern STARTED = Pattern.compile(Pattern.quote(LoginApplication.STARTED) + "(\\d+)\\.");

    private final SoftAssertions softly = new SoftAssertions();

    @ParameterizedTest
    @EnumSource
    void aDirectTaskGetsTheUserOfEachKindOfLogin(Generation generation, @TempDir Path directory) throws Exception {
        try (TestingServer zooKeeper = TestZooKeeper.start(2000);
                IdentityProvider provider = new IdentityProvider();
                JavaProcess node = start(generation, zooKeeper, provider, directory)) {
            node.await(
                    "it has started",
                    Duration.ofMinutes(3),
                    () -> STARTED.matcher(node.log()).find());
            String url = "http://127.0.0.1:" + find(STARTED, node.log());

            check(get(url + "/basic/user", PASSWORD), " User ");
            check(logInWithForm(url), " User ");
            check(get(url + "/jwt/user", "Bearer " + provider.jwt()), "{Jwt=");
            check(get(url + "/opaque/user", "Bearer opaque"), " OAuth2IntrospectionAuthenticatedPrincipal ");
            check(logInAt(provider, url, "oauth2"), " DefaultOAuth2User ");
            check(logInAt(provider, url, "oidc"), " DefaultOidcUser ");
            check(get(url + "/ldap/user", PASSWORD), " LdapUserDetailsImpl ");
            check(get(url + "/person/user", PASSWORD), " InetOrgPerson ");

            softly.assertThat(node.log().lines().filter(line -> line.contains("of its caller's user")))
                    .isEmpty();
            softly.assertAll();
        }
    }

    private static JavaProcess start(
            Generation generation, TestingServer zooKeeper, IdentityProvider provider, Path directory)
            throws Exception {
        List<String> artifactIds = new ArrayList<>(WebStack.MVC.artifactIds(generation));
        artifactIds.addAll(Library.OAUTH2.artifactIds(generation));
        artifactIds.add("spring-security-ldap");
        List<Path> classPath = new ArrayList<>(List.of(Path.of("target", "test-classes")));
        classPath.addAll(generation.classPath(artifactIds));
        return JavaProcess.mainClass(LoginApplication.class.getName())
                .name("logins-" + generation)
                .classPath(classPath)
                .lightweight()
                .logFile(directory.resolve("node.log"))
                .arguments(
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--ha.cluster=logins",
                        "--ha.node.host=127.0.0.1",
                        "--ha.security.key=" + Base64.getEncoder().encodeToString(SecureRandom.getSeed(32)),
                        "--ha.zookeeper.connect-string=" + zooKeeper.getConnectString())
                .arguments(provider.arguments())
                .start();
    }

    /** The response describes the user of the request, and then that of the task. */
    private void check(HttpResponse<String> response, String principal) {
        List<String> users = response.body().lines().toList();
        assertThat(users).as(response.toString()).hasSize(2);
        softly.assertThat(users.get(1)).startsWith("ann ").contains(principal).isEqualTo(users.get(0));
    }

    private static HttpResponse<String> get(String url, String authorization) throws Exception {
        return new TestHttp()
                .send(HttpRequest.newBuilder(URI.create(url))
                        .header("Authorization", authorization)
                        .build());
    }

    private static HttpResponse<String> logInWithForm(String url) throws Exception {
        TestHttp browser = TestHttp.withCookies(new CookieManager());
        String token = find(
                Pattern.compile("name=\"_csrf\"[^>]* value=\"([^\"]+)\""),
                browser.get(url + "/login").body());
        browser.send(HttpRequest.newBuilder(URI.create(url + "/login"))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString("username=ann&password=secret&_csrf=" + token))
                .build());
        return browser.get(url + "/form/user");
    }

    private static HttpResponse<String> logInAt(IdentityProvider provider, String url, String client) throws Exception {
        TestHttp browser = TestHttp.withCookies(new CookieManager());
        String redirect = browser.get(url + "/oauth2/authorization/" + client)
                .headers()
                .firstValue("Location")
                .orElseThrow();
        if (redirect.contains("nonce=")) {
            provider.expectLogin(find(Pattern.compile("nonce=([^&]+)"), redirect));
        }
        String state = find(Pattern.compile("state=([^&]+)"), redirect);
        browser.get(url + "/login/oauth2/code/" + client + "?code=granted&state=" + state);
        return browser.get(url + "/" + client + "/user");
    }

    private static String find(Pattern pattern, String text) {
        Matcher matcher = pattern.matcher(text);
        assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
        return matcher.group(1);
    }
}

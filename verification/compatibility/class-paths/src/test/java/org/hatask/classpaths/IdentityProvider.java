package org.hatask.classpaths;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Serves the user Ann over OAuth 2, OpenID Connect and LDAP, on the loopback address. */
final class IdentityProvider implements AutoCloseable {

    private final RSAKey key = new RSAKeyGenerator(2048).keyID("test").generate();
    private final HttpServer http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String url = "http://127.0.0.1:" + http.getAddress().getPort();
    private final InMemoryDirectoryServer directory;

    /** The nonce of the login in progress, which the ID token must repeat. */
    private volatile String nonce;

    IdentityProvider() throws Exception {
        serve("/keys", () -> new JWKSet(key).toString());
        serve("/user", () -> """
                {"sub": "ann", "email": "ann@example.com", "address": {"country": "DE"}}""");
        serve("/introspect", () -> """
                {"active": true, "sub": "ann", "scope": "read", "aud": "shop", "exp": 4000000000, "iss": "%s"}""".formatted(url));
        serve("/token", () -> """
                {"access_token": "opaque", "token_type": "Bearer", "expires_in": 3600, "id_token": "%s"}""".formatted(jwt()));
        http.start();

        InMemoryDirectoryServerConfig config = new InMemoryDirectoryServerConfig("dc=example");
        config.setListenerConfigs(InMemoryListenerConfig.createLDAPConfig(
                "ldap", http.getAddress().getAddress(), 0, null));
        directory = new InMemoryDirectoryServer(config);
        directory.add("dn: dc=example", "objectClass: domain", "dc: example");
        directory.add(
                "dn: uid=ann,dc=example",
                "objectClass: inetOrgPerson",
                "uid: ann",
                "cn: Ann Ash",
                "sn: Ash",
                "mail: ann@example.com",
                "userPassword: secret");
        directory.startListening();
    }

    private void serve(String path, Supplier<String> json) {
        http.createContext(path, exchange -> {
            byte[] body = json.get().getBytes(UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, body.length);
            try (OutputStream out = exchange.getResponseBody()) {
                out.write(body);
            }
        });
    }

    void expectLogin(String nonce) {
        this.nonce = nonce;
    }

    /** Returns a token that is valid as an access token and as an ID token. */
    String jwt() {
        Instant now = Instant.now();
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID(key.getKeyID()).build(),
                new JWTClaimsSet.Builder()
                        .issuer(url)
                        .subject("ann")
                        .audience("shop")
                        .issueTime(Date.from(now))
                        .expirationTime(Date.from(now.plus(Duration.ofHours(1))))
                        .claim("nonce", nonce)
                        .claim("scope", "read")
                        .claim("realm_access", Map.of("roles", List.of("clerk")))
                        .build());
        try {
            token.sign(new RSASSASigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
        return token.serialize();
    }

    /** Returns the arguments with which an application uses this provider. Its clients are called {@code oauth2} and {@code oidc}. */
    List<String> arguments() {
        String server = "--spring.security.oauth2.resourceserver.";
        String provider = "--spring.security.oauth2.client.provider.test.";
        List<String> arguments = new ArrayList<>(List.of(
                "--logins.ldap=ldap://127.0.0.1:" + directory.getListenPort() + "/dc=example",
                server + "jwt.jwk-set-uri=" + url + "/keys",
                server + "opaquetoken.introspection-uri=" + url + "/introspect",
                server + "opaquetoken.client-id=shop",
                server + "opaquetoken.client-secret=secret",
                provider + "authorization-uri=" + url + "/authorize",
                provider + "token-uri=" + url + "/token",
                provider + "jwk-set-uri=" + url + "/keys",
                provider + "user-info-uri=" + url + "/user",
                provider + "user-name-attribute=sub"));
        Map.of("oauth2", "email", "oidc", "openid,email").forEach((name, scope) -> {
            String client = "--spring.security.oauth2.client.registration." + name + ".";
            arguments.addAll(List.of(
                    client + "provider=test",
                    client + "client-id=shop",
                    client + "client-secret=secret",
                    client + "authorization-grant-type=authorization_code",
                    client + "redirect-uri={baseUrl}/login/oauth2/code/{registrationId}",
                    client + "scope=" + scope));
        });
        return arguments;
    }

    @Override
    public void close() {
        http.stop(0);
        directory.shutDown(true);
    }
}

package org.hatask.internal.context;

import java.lang.reflect.Type;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.codec.ApplicationBeans;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.CredentialsContainer;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;
import org.springframework.util.ClassUtils;

/**
 * Serializes an {@link Authentication} as one line of text. Thread-safe.
 *
 * <p>The line of a stored task is a {@link UserSummary}. The line of a direct call continues with a tab and the state of
 * the whole object. If the receiver cannot read that state, the task still runs with the summary.
 */
public final class AuthenticationCodec {

    private static final Logger log = LoggerFactory.getLogger(AuthenticationCodec.class);

    /** The limit, in bytes, for the summary and for the state. */
    private static final int MAX_LENGTH = 128 * 1024;

    private static final int MAX_WARNINGS = 100;

    /** The data classes of Spring Security that are allowed in addition to the application's classes. */
    private static final List<String> SECURITY_CLASSES = List.of(
            "authentication.AnonymousAuthenticationToken",
            "authentication.RememberMeAuthenticationToken",
            "authentication.TestingAuthenticationToken",
            "authentication.UsernamePasswordAuthenticationToken",
            "authentication.ott.OneTimeTokenAuthentication",
            "authentication.ott.OneTimeTokenAuthenticationToken",
            "core.SimpleAuthentication",
            "core.authority.FactorGrantedAuthority",
            "core.authority.SimpleGrantedAuthority",
            "core.userdetails.User",
            "ldap.userdetails.InetOrgPerson",
            "ldap.userdetails.LdapAuthority",
            "ldap.userdetails.LdapUserDetailsImpl",
            "ldap.userdetails.Person",
            "oauth2.client.authentication.OAuth2AuthenticationToken",
            "oauth2.core.DefaultOAuth2AuthenticatedPrincipal",
            "oauth2.core.OAuth2AccessToken",
            "oauth2.core.oidc.user.DefaultOidcUser",
            "oauth2.core.oidc.user.OidcUserAuthority",
            "oauth2.core.user.DefaultOAuth2User",
            "oauth2.core.user.OAuth2UserAuthority",
            "oauth2.jwt.Jwt",
            "oauth2.server.resource.authentication.BearerTokenAuthentication",
            "oauth2.server.resource.authentication.JwtAuthenticationConverter$JwtAuthenticatedPrincipal",
            "oauth2.server.resource.authentication.JwtAuthenticationToken",
            "oauth2.server.resource.introspection.OAuth2IntrospectionAuthenticatedPrincipal",
            "saml2.provider.service.authentication.DefaultSaml2AuthenticatedPrincipal",
            "saml2.provider.service.authentication.Saml2AssertionAuthentication",
            "saml2.provider.service.authentication.Saml2Authentication",
            "saml2.provider.service.authentication.Saml2ResponseAssertion",
            "web.authentication.WebAuthenticationDetails",
            "web.authentication.preauth.PreAuthenticatedAuthenticationToken",
            "web.authentication.switchuser.SwitchUserGrantedAuthority");

    private final StateFormat.Values summaryFormat;
    private final StateFormat.Values stateFormat;
    private final Set<String> warnings = ConcurrentHashMap.newKeySet();

    /**
     * @param packages the application's packages, whose classes are allowed
     * @param loader the class loader of the application
     * @param beans the beans, which are omitted and provide the mappings of JPA entities
     */
    public AuthenticationCodec(Collection<String> packages, ClassLoader loader, ApplicationBeans beans) {
        StateFormat format = new StateFormat(MAX_LENGTH, packages, beans);
        List<Type> securityClasses = SECURITY_CLASSES.stream()
                .map("org.springframework.security."::concat)
                .flatMap(name -> ClassUtils.isPresent(name, loader)
                        ? Stream.<Type>of(ClassUtils.resolveClassName(name, loader))
                        : Stream.empty())
                .toList();
        this.summaryFormat =
                new StateFormat(MAX_LENGTH, List.of()).values(Map.of("user", UserSummary.class), loader, List.of());
        this.stateFormat = format.values(Map.of("authentication", Authentication.class), loader, securityClasses);
    }

    /**
     * Serializes the user for a direct call of this task.
     *
     * @throws HaTaskRejectedException if even the summary is too long
     */
    String write(String task, Authentication user) {
        String summary = write(task, UserSummary.of(user));
        try {
            return summary + "\t"
                    + text(stateFormat.writeLeniently(
                            AuthenticationCodec::toCopyable, reason -> warnOfOmission(task, reason), user));
        } catch (ValueCodecException e) {
            warnOfSummary(task, "the " + user.getClass().getName() + " cannot be copied: " + e.getMessage());
            return summary;
        }
    }

    /** Replaces a URL and an authority that is a lambda, which cannot be copied. Returns other parts unchanged. */
    private static Object toCopyable(Object part) {
        if (part instanceof URL url) {
            // The issuer of a token is a URL. Spring Security converts the text back when it reads the claim.
            return url.toString();
        }
        return part instanceof GrantedAuthority authority && part.getClass().isSynthetic()
                ? new SimpleGrantedAuthority(authority.getAuthority())
                : part;
    }

    /**
     * Serializes the user for a stored task.
     *
     * @throws HaTaskRejectedException if the summary is too long
     */
    String writeSummary(String task, Authentication user) {
        UserSummary summary = UserSummary.of(user);
        if (user.isAuthenticated() && summary.name().isEmpty()) {
            warn(
                    task,
                    "does not get the name",
                    "the principal of the " + user.getClass().getName()
                            + " declares no name. Let the principal implement AuthenticatedPrincipal");
        }
        return write(task, summary);
    }

    private String write(String task, UserSummary summary) {
        try {
            return text(summaryFormat.write(summary));
        } catch (ValueCodecException e) {
            throw new HaTaskRejectedException(
                    "Task " + task + " was not started: the name and the authorities of the caller's user are longer"
                            + " than " + MAX_LENGTH + " bytes. Grant fewer authorities, or set"
                            + " ha.security.propagate-user=false.",
                    task,
                    null);
        }
    }

    /**
     * Deserializes the user of a direct call, and erases the credentials of that copy.
     *
     * @throws HaTaskRejectedException if the summary is invalid
     */
    Authentication read(String task, String line) {
        String[] parts = line.split("\t", 2);
        UserSummary summary = readSummary(task, parts[0]);
        Authentication user = parts.length < 2 ? null : tryRead(task, summary, parts[1]);
        return user != null ? user : summary.toAuthentication();
    }

    /**
     * Deserializes the user of a stored task.
     *
     * @throws HaTaskRejectedException if the summary is invalid
     */
    UserSummary readSummary(String task, String line) {
        try {
            return (UserSummary) Objects.requireNonNull(summaryFormat.read(bytes(line), null)[0]);
        } catch (ValueCodecException | RuntimeException e) {
            throw new HaTaskRejectedException(
                    "Task " + task + " was not executed: the data of its user is invalid. Check whether the stored"
                            + " task was modified.",
                    task,
                    null);
        }
    }

    private @Nullable Authentication tryRead(String task, UserSummary summary, String state) {
        try {
            Authentication user =
                    (Authentication) Objects.requireNonNull(stateFormat.read(bytes(state), null)[0]);
            if (user instanceof CredentialsContainer container) {
                container.eraseCredentials();
            }
            if (summary.describes(user)) {
                return user;
            }
            warnOfSummary(
                    task, "the copy of the " + user.getClass().getName() + " has another name or other authorities");
        } catch (ValueCodecException | RuntimeException | LinkageError e) {
            warnOfSummary(task, "the user cannot be deserialized on this node: " + describe(e));
        }
        return null;
    }

    /** Omits the message of an exception from application code, which could contain a credential. */
    private static String describe(Throwable e) {
        return e instanceof ValueCodecException
                ? String.valueOf(e.getMessage())
                : e.getClass().getName();
    }

    private void warnOfOmission(String task, String reason) {
        warn(
                task,
                "gets an incomplete copy",
                reason
                        + ". The field is null in the task. If the task needs the value, pass its data as an argument; otherwise make the field transient");
    }

    private void warnOfSummary(String task, String reason) {
        warn(
                task,
                "gets only the name and the authorities",
                reason + ". The principal is a Spring Security User in the task. Keep the principal's class small, with"
                        + " its state in ordinary fields, and compatible between versions");
    }

    /** Logs once for each reason, because all tasks of an application get the same classes. */
    private void warn(String task, String effect, String reason) {
        if (warnings.size() < MAX_WARNINGS && warnings.add(reason)) {
            log.warn("Task {} {} of its caller's user: {}. This is logged once for all tasks", task, effect, reason);
        }
    }

    private static String text(byte[] json) {
        return new String(json, StandardCharsets.UTF_8);
    }

    private static byte[] bytes(String json) {
        return json.getBytes(StandardCharsets.UTF_8);
    }
}

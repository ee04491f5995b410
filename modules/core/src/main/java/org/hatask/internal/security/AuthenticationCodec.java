package org.hatask.internal.security;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.hatask.TaskRejectedException;
import org.hatask.internal.codec.ApplicationBeans;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.ValueCodecException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.security.authentication.AbstractAuthenticationToken;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Serializes an {@link Authentication} without its credentials, as one line of text. Thread-safe.
 *
 * <p>The line has a <em>summary</em>, which is the name and the authorities, followed by a tab and the state of the
 * whole object. The summary has no application classes, so a task still runs as its user after a deployment has changed
 * these classes.
 */
public final class AuthenticationCodec {

    private static final Logger log = LoggerFactory.getLogger(AuthenticationCodec.class);

    /** The limit, in bytes, for the summary and for the state. */
    private static final int MAX_LENGTH = 128 * 1024;

    private static final int MAX_WARNINGS = 100;
    private static final int MAX_CREDENTIAL_PLACES = 1000;

    /** The data classes of Spring Security that are allowed in addition to the application's classes. */
    private static final List<String> SECURITY_CLASSES = List.of(
            "authentication.AnonymousAuthenticationToken",
            "authentication.RememberMeAuthenticationToken",
            "authentication.TestingAuthenticationToken",
            "authentication.UsernamePasswordAuthenticationToken",
            "authentication.ott.OneTimeTokenAuthentication",
            "authentication.ott.OneTimeTokenAuthenticationToken",
            "core.authority.FactorGrantedAuthority",
            "core.authority.SimpleGrantedAuthority",
            "core.userdetails.User",
            "ldap.userdetails.LdapAuthority",
            "ldap.userdetails.LdapUserDetailsImpl",
            "oauth2.client.authentication.OAuth2AuthenticationToken",
            "oauth2.core.DefaultOAuth2AuthenticatedPrincipal",
            "oauth2.core.OAuth2AccessToken",
            "oauth2.core.oidc.user.DefaultOidcUser",
            "oauth2.core.oidc.user.OidcUserAuthority",
            "oauth2.core.user.DefaultOAuth2User",
            "oauth2.core.user.OAuth2UserAuthority",
            "oauth2.jwt.Jwt",
            "oauth2.server.resource.authentication.BearerTokenAuthentication",
            "oauth2.server.resource.authentication.JwtAuthenticationToken",
            "oauth2.server.resource.introspection.OAuth2IntrospectionAuthenticatedPrincipal",
            "saml2.provider.service.authentication.DefaultSaml2AuthenticatedPrincipal",
            "web.authentication.WebAuthenticationDetails",
            "web.authentication.preauth.PreAuthenticatedAuthenticationToken",
            "web.authentication.switchuser.SwitchUserGrantedAuthority");

    /** How the user has logged in, as far as method security distinguishes that. */
    private enum Login {
        FULL,
        REMEMBERED,
        ANONYMOUS,
        UNVERIFIED
    }

    private record Summary(Login login, String name, List<String> authorities) {

        Summary {
            Objects.requireNonNull(login);
            Objects.requireNonNull(name);
            authorities = authorities.stream().filter(StringUtils::hasText).toList();
        }

        static Summary of(Authentication user, @Nullable String name) {
            Login login = user instanceof AnonymousAuthenticationToken
                    ? Login.ANONYMOUS
                    : user instanceof RememberMeAuthenticationToken ? Login.REMEMBERED : Login.FULL;
            Collection<? extends GrantedAuthority> granted = user.getAuthorities();
            return new Summary(
                    user.isAuthenticated() ? login : Login.UNVERIFIED,
                    name == null || CredentialNames.looksLikeCredential(name) ? "" : name,
                    granted == null
                            ? List.of()
                            : granted.stream()
                                    .map(GrantedAuthority::getAuthority)
                                    .toList());
        }

        boolean describes(Authentication user) {
            Summary other = of(user, hasPrintedName(user) ? name : user.getName());
            return login == other.login
                    && name.equals(other.name)
                    && Set.copyOf(authorities).equals(Set.copyOf(other.authorities));
        }

        Authentication toAuthentication() {
            List<GrantedAuthority> granted = AuthorityUtils.createAuthorityList(authorities);
            Object principal = new User(name.isEmpty() ? "unknown" : name, "", granted);
            return switch (login) {
                case FULL -> UsernamePasswordAuthenticationToken.authenticated(principal, null, granted);
                case REMEMBERED -> new RememberMeAuthenticationToken("ha-task", principal, granted);
                case ANONYMOUS -> new AnonymousAuthenticationToken("ha-task", principal, granted);
                case UNVERIFIED -> UsernamePasswordAuthenticationToken.unauthenticated(principal, null);
            };
        }
    }

    private final StateFormat.Values summaryFormat;
    private final StateFormat.Values stateFormat;
    private final Set<String> credentialPlaces = ConcurrentHashMap.newKeySet();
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
                new StateFormat(MAX_LENGTH, List.of()).values(Map.of("user", Summary.class), loader, List.of());
        this.stateFormat = format.values(Map.of("authentication", Authentication.class), loader, securityClasses);
    }

    /**
     * Serializes the user for a call of this task.
     *
     * @throws TaskRejectedException if even the summary is too long
     */
    String write(String task, Authentication user) {
        String state = "";
        boolean hasPrintedName = hasPrintedName(user);
        String name = hasPrintedName ? null : user.getName();
        CredentialRedactor redactor =
                new CredentialRedactor(user, loss -> warn(task, "gets an incomplete copy", loss), this::logCredential);
        boolean isNameProtected = name != null && redactor.protectName(name);
        try {
            state = text(stateFormat.writeRedacted(redactor, user));
            if (!isNameProtected && name != null && redactor.protectName(name)) {
                // Only its field has shown that the name is a credential, and other fields may have the same text.
                state = text(stateFormat.writeRedacted(redactor, user));
            }
            // The toString method of the original could print a credential.
            name = hasPrintedName ? readState(state).getName() : name;
        } catch (ValueCodecException | RuntimeException e) {
            state = "";
            warnOfSummary(task, "the " + user.getClass().getName() + " cannot be copied: " + describe(e));
            name = hasPrintedName ? redactor.findName() : name;
            if (hasPrintedName && name == null) {
                warn(
                        task,
                        "does not get the name",
                        "the principal of the " + user.getClass().getName()
                                + " has no name, so the task's user is called \"unknown\". Let the principal implement"
                                + " AuthenticatedPrincipal");
            }
        }
        if (!hasPrintedName && name != null && redactor.protectName(name)) {
            name = CredentialRedactor.PROTECTED;
            warn(
                    task,
                    "does not get the name",
                    "the name of the " + user.getClass().getName()
                            + " is a credential, so the task's user is called " + name
                            + ". Use the account's name or id as the principal");
        }
        try {
            return text(summaryFormat.write(Summary.of(user, name))) + "\t" + state;
        } catch (ValueCodecException e) {
            throw new TaskRejectedException(
                    "Task " + task + " was not started: the name and the authorities of the caller's user are longer"
                            + " than " + MAX_LENGTH + " bytes. Grant fewer authorities, or set"
                            + " ha.security.propagate-user=false.",
                    task,
                    null);
        }
    }

    /** Returns whether the name of the user may be the result of the principal's {@code toString}. */
    private static boolean hasPrintedName(Authentication user) {
        Object principal = user.getPrincipal();
        boolean hasOwnName = principal == null
                || principal instanceof String
                || principal instanceof UserDetails
                || principal instanceof AuthenticatedPrincipal
                || principal instanceof Principal;
        return !hasOwnName
                && ClassUtils.getMethod(user.getClass(), "getName").getDeclaringClass()
                        == AbstractAuthenticationToken.class;
    }

    /**
     * Deserializes the user for an attempt of this task.
     *
     * @throws TaskRejectedException if the summary is invalid
     */
    Authentication read(String task, String line) {
        String[] parts = line.split("\t", 2);
        try {
            Summary summary = (Summary) Objects.requireNonNull(summaryFormat.read(bytes(parts[0]), null)[0]);
            Authentication user = parts.length < 2 || parts[1].isEmpty() ? null : tryRead(task, summary, parts[1]);
            return user != null ? user : summary.toAuthentication();
        } catch (ValueCodecException | RuntimeException e) {
            throw new TaskRejectedException(
                    "Task " + task + " was not executed: the data of its user is invalid. Check whether the stored"
                            + " task was modified.",
                    task,
                    null);
        }
    }

    private @Nullable Authentication tryRead(String task, Summary summary, String state) {
        try {
            Authentication user = readState(state);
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

    private Authentication readState(String state) throws ValueCodecException {
        return (Authentication) Objects.requireNonNull(stateFormat.read(bytes(state), null)[0]);
    }

    /** Omits the message of an exception from application code, which could contain a credential. */
    private static String describe(Throwable e) {
        return e instanceof ValueCodecException
                ? String.valueOf(e.getMessage())
                : e.getClass().getName();
    }

    private void logCredential(String place) {
        if (credentialPlaces.size() < MAX_CREDENTIAL_PLACES && credentialPlaces.add(place)) {
            log.info("In the caller's user, {} is treated as a credential, so tasks do not get its value", place);
        }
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

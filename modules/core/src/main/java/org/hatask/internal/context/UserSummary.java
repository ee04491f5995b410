package org.hatask.internal.context;

import java.security.Principal;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.text.OneLine;
import org.hatask.spi.TaskUserResolver;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.authentication.AbstractAuthenticationToken;
import org.springframework.security.authentication.AccountStatusException;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * The part of a user that may be stored.
 *
 * @param name the name of the user; empty if the principal declares none, or the user is unverified
 */
record UserSummary(Login login, String name, List<String> authorities) {

    /** Spring Security's tokens require a key, which only an {@code AuthenticationProvider} checks. */
    private static final String TOKEN_KEY = "ha-task";

    /** How the user has logged in, as far as method security distinguishes that. */
    enum Login {
        FULL,
        REMEMBERED,
        ANONYMOUS,
        UNVERIFIED
    }

    UserSummary {
        Objects.requireNonNull(login);
        Objects.requireNonNull(name);
        authorities = authorities.stream().filter(StringUtils::hasText).toList();
    }

    static UserSummary of(Authentication user) {
        Login login = user instanceof AnonymousAuthenticationToken
                ? Login.ANONYMOUS
                : user instanceof RememberMeAuthenticationToken ? Login.REMEMBERED : Login.FULL;
        Collection<? extends GrantedAuthority> granted = user.getAuthorities();
        return new UserSummary(
                user.isAuthenticated() ? login : Login.UNVERIFIED,
                // The name of an unverified user may be a bearer token.
                user.isAuthenticated() && declaresName(user) ? Objects.requireNonNullElse(user.getName(), "") : "",
                granted == null
                        ? List.of()
                        : granted.stream().map(GrantedAuthority::getAuthority).toList());
    }

    /** Returns false if the name is the result of the principal's {@code toString}, which may print all its fields. */
    private static boolean declaresName(Authentication user) {
        Object principal = user.getPrincipal();
        return principal == null
                || principal instanceof UserDetails
                || principal instanceof AuthenticatedPrincipal
                || ((principal instanceof Authentication nested && nested != user)
                        ? declaresName(nested)
                        : principal instanceof Principal)
                || ClassUtils.isSimpleValueType(principal.getClass())
                || ClassUtils.getMethod(user.getClass(), "getName").getDeclaringClass()
                        != AbstractAuthenticationToken.class;
    }

    boolean describes(Authentication user) {
        UserSummary other = of(user);
        return login == other.login
                && name.equals(other.name)
                && Set.copyOf(authorities).equals(Set.copyOf(other.authorities));
    }

    /** Returns false for an anonymous or unverified user, who stands for no account. */
    boolean hasLoggedIn() {
        return login == Login.FULL || login == Login.REMEMBERED;
    }

    String displayName() {
        return name.isEmpty() ? "(unnamed)" : name;
    }

    /** Creates a user from Spring Security's standard classes. */
    Authentication toAuthentication() {
        List<GrantedAuthority> granted = AuthorityUtils.createAuthorityList(authorities);
        User principal = new User(displayName(), "", granted);
        return switch (login) {
            case FULL -> UsernamePasswordAuthenticationToken.authenticated(principal, null, granted);
            case REMEMBERED -> new RememberMeAuthenticationToken(TOKEN_KEY, principal, granted);
            case ANONYMOUS -> new AnonymousAuthenticationToken(TOKEN_KEY, principal.getUsername(), granted);
            case UNVERIFIED -> UsernamePasswordAuthenticationToken.unauthenticated(principal, null);
        };
    }

    /**
     * Lets the application rebuild the user. The result is never trusted more than the original login.
     *
     * @throws AccessDeniedException if the resolver rejects the user
     */
    Authentication resolveWith(TaskUserResolver resolver, String task) {
        if (login == Login.ANONYMOUS || login == Login.UNVERIFIED) {
            return toAuthentication();
        }
        Authentication user;
        try {
            user = resolver.resolve(name, AuthorityUtils.createAuthorityList(authorities));
        } catch (UsernameNotFoundException | AccountStatusException e) {
            throw new AccessDeniedException(describeRejection(task), e);
        }
        if (user == null) {
            throw new AccessDeniedException(describeRejection(task));
        }
        return login == Login.REMEMBERED && user.isAuthenticated()
                ? new RememberMeAuthenticationToken(TOKEN_KEY, user.getPrincipal(), user.getAuthorities())
                : user;
    }

    private String describeRejection(String task) {
        return "Task " + task + " was not executed, because the TaskUserResolver rejected its user '" + OneLine.of(name)
                + "'.";
    }
}

package org.hatask.internal.definition;

import java.util.Set;
import org.hatask.internal.codec.Supertypes;

/** Lists the types of Spring Security that hold credentials. Uses class names, because all its modules are optional. */
final class CredentialTypes {

    private static final Set<String> NAMES = Set.of(
            "org.springframework.security.authentication.event.AbstractAuthenticationEvent",
            "org.springframework.security.authentication.ott.OneTimeToken",
            "org.springframework.security.core.Authentication",
            "org.springframework.security.core.CredentialsContainer",
            "org.springframework.security.core.context.SecurityContext",
            "org.springframework.security.core.token.Token",
            "org.springframework.security.core.userdetails.UserDetails",
            "org.springframework.security.oauth2.core.OAuth2AuthenticatedPrincipal",
            "org.springframework.security.oauth2.core.OAuth2Token",
            "org.springframework.security.web.authentication.rememberme.PersistentRememberMeToken",
            "org.springframework.security.web.csrf.CsrfToken",
            "org.springframework.security.web.server.csrf.CsrfToken");

    private CredentialTypes() {}

    /** Returns whether the class is one of these types or a subtype. */
    static boolean includes(Class<?> type) {
        return Supertypes.include(type, NAMES);
    }
}

package org.hatask.internal.console;

import jakarta.servlet.http.HttpServletRequest;
import java.util.function.Function;
import org.hatask.internal.console.ConsolePage.CsrfHeader;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.csrf.CsrfToken;

/**
 * Reads Spring Security's CSRF token from a servlet request. The {@link ConsolePage} must send the token with every
 * command. The token is absent if CSRF protection is disabled.
 */
public final class SecurityTokens implements Function<HttpServletRequest, @Nullable CsrfHeader> {

    @Override
    public @Nullable CsrfHeader apply(HttpServletRequest request) {
        return request.getAttribute(CsrfToken.class.getName()) instanceof CsrfToken token
                ? new CsrfHeader(token.getHeaderName(), token.getToken())
                : null;
    }
}

package org.hatask.internal.console;

import jakarta.servlet.http.HttpServletRequest;
import java.util.function.Function;
import org.hatask.internal.console.ConsolePage.CsrfHeader;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.csrf.CsrfToken;

/** The tokens of Spring Security, which leaves them at the request unless its protection is turned off. */
public final class SecurityTokens implements Function<HttpServletRequest, @Nullable CsrfHeader> {

    @Override
    public @Nullable CsrfHeader apply(HttpServletRequest request) {
        return request.getAttribute(CsrfToken.class.getName()) instanceof CsrfToken token
                ? new CsrfHeader(token.getHeaderName(), token.getToken())
                : null;
    }
}

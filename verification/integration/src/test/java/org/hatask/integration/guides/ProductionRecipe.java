package org.hatask.integration.guides;

import java.io.IOException;
import org.hatask.integration.Boot;
import org.hatask.support.GuideCode;

/** Reads the blocks to which the checklist for production leads. */
final class ProductionRecipe {

    static final GuideCode DEPLOYMENT = new GuideCode("docs/guides/deployment.md");

    private static final String IMPORTS =
            """
            import %s;
            import org.springframework.beans.factory.annotation.Value;
            import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
            import org.springframework.context.annotation.*;
            import org.springframework.security.authentication.ProviderManager;
            import org.springframework.security.authentication.dao.DaoAuthenticationProvider;
            import org.springframework.security.config.annotation.web.builders.HttpSecurity;
            import org.springframework.security.config.http.SessionCreationPolicy;
            import org.springframework.security.core.userdetails.User;
            import org.springframework.security.provisioning.InMemoryUserDetailsManager;
            import org.springframework.security.web.SecurityFilterChain;
            import org.springframework.security.web.authentication.session.NullAuthenticatedSessionStrategy;
            import org.springframework.security.web.csrf.CookieCsrfTokenRepository;
            """.formatted(Boot.anyEndpoint().getClass().getEnclosingClass().getName());

    private ProductionRecipe() {}

    /** Returns the class {@code OperationsSecurity} with its imports. */
    static String securityConfiguration() throws IOException {
        return IMPORTS + DEPLOYMENT.sampleWith("class OperationsSecurity");
    }

    /** Returns the script that pauses the task {@code desk.confirm}. */
    static String script() throws IOException {
        return new GuideCode("docs/security.md").sampleWith("bash", "$CSRF");
    }
}

package org.hatask.spi;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;

/**
 * Rebuilds the Spring Security user of a durable task, of which only the name and the authorities are stored. Define one bean of this
 * type if durable tasks need your own principal, or must not run for a revoked user. Without the bean, the principal is Spring
 * Security's {@code User}.
 *
 * <p>HA Task calls the resolver before each attempt, on the task's thread, with the caller's registered values and outside the
 * task's transaction. Implementations must be thread-safe. The resolver is not called for direct calls, for scheduled runs, or if the
 * caller was anonymous or not authenticated.
 */
@FunctionalInterface
public interface TaskUserResolver {

    /**
     * Returns the user as whom the attempt runs. After a remember-me login, the task gets the principal and the authorities of the
     * result in a {@code RememberMeAuthenticationToken}.
     *
     * <p>To reject the user, return null, or throw Spring Security's {@code UsernameNotFoundException}, {@code AccountStatusException}
     * or {@code AccessDeniedException}. The task then fails with an {@code AccessDeniedException}, which is retried only if
     * {@code retryFor} names it. A failure handler still runs, without a user. Any other exception counts as an exception of the
     * task's method, so the task's {@code retry} applies.
     *
     * @param name the name of the user who submitted the task; empty if the principal declared no name
     * @param authorities the authorities that the user had at the submission. Grant no others, because the login may have had fewer
     *     than the account
     * @return an authenticated user, or null to reject the user
     */
    @Nullable
    Authentication resolve(String name, List<GrantedAuthority> authorities);
}

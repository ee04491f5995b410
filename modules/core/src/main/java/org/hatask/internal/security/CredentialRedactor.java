package org.hatask.internal.security;

import java.lang.reflect.Field;
import java.net.URL;
import java.security.Principal;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.function.Consumer;
import org.hatask.internal.codec.Redactor;
import org.hatask.internal.security.CredentialNames.Match;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Removes the credentials from one {@link Authentication} while it is serialized, and replaces the parts that cannot be
 * serialized with Spring Security's standard classes. An instance is used by one thread.
 */
final class CredentialRedactor implements Redactor {

    /** Replaces a credential where null would break the object. */
    private static final String PROTECTED = "[PROTECTED]";

    /** A shorter password could be equal to harmless text by chance. */
    private static final int MIN_COMPARED_LENGTH = 8;

    private final Authentication authentication;
    private final Consumer<String> onLoss;
    private final Consumer<Field> onCredential;

    /** The credentials that the authentication itself reports. They are removed from fields of any name. */
    private final List<String> knownCredentials = new ArrayList<>(2);

    /**
     * @param onLoss receives a clause for each part that the task may need but does not get
     * @param onCredential receives the other fields of the application that are treated as credentials
     */
    CredentialRedactor(Authentication authentication, Consumer<String> onLoss, Consumer<Field> onCredential) {
        this.onCredential = onCredential;
        this.authentication = authentication;
        this.onLoss = onLoss;
        try {
            addKnownCredential(authentication.getCredentials());
            if (authentication.getPrincipal() instanceof UserDetails user) {
                addKnownCredential(user.getPassword());
            }
        } catch (UnsupportedOperationException e) {
            // A class without credentials may implement these methods in this way.
        }
    }

    private void addKnownCredential(@Nullable Object credential) {
        if (credential instanceof String text
                && text.length() >= MIN_COMPARED_LENGTH
                && !text.equals(authentication.getName())) {
            knownCredentials.add(text);
        }
    }

    @Override
    public @Nullable Object redact(@Nullable Field field, String name, Object value) {
        // The claim "sid" is a session id, but a field of that name is usually another id.
        if (!isCredential(field == null && name.equals("sid") ? "sessionId" : name, value)) {
            // URLs are not serializable. The accessors of OAuth 2.0 claims convert the text back.
            return value instanceof URL url && (field == null || field.getType() == Object.class)
                    ? url.toString()
                    : value;
        }
        if (field == null) {
            return value instanceof String ? PROTECTED : null;
        }
        Class<?> owner = field.getDeclaringClass();
        if (isEntity(owner)) {
            onLoss.accept(describe(field, value) + " is a credential and is null in the task, so saving that entity"
                    + " would erase the credential. Load the entity by its id before you change it");
        } else if (!owner.getName().startsWith("org.springframework.")) {
            onCredential.accept(field);
        }
        // The constructor of a record may reject null, and an OAuth 2.0 token hashes its value.
        return value instanceof String && (owner.isRecord() || name.equals("tokenValue")) ? PROTECTED : null;
    }

    private boolean isCredential(String name, Object value) {
        Match match = CredentialNames.match(name);
        if (value instanceof String text) {
            return match != Match.NONE || knownCredentials.contains(text) || CredentialNames.looksLikeCredential(text);
        }
        if (match == Match.NONE
                || value instanceof Boolean
                || value instanceof Enum
                || value instanceof TemporalAccessor
                || value instanceof TemporalAmount
                || value instanceof Date) {
            return false;
        }
        return value instanceof Number ? match == Match.IS && !name.endsWith("s") : !holdsMoreThanCredentials(value);
    }

    /** Returns whether the object keeps its credential in a field of its own, next to claims or a user name. */
    private static boolean holdsMoreThanCredentials(Object value) {
        return value instanceof Authentication
                || ReflectionUtils.findField(value.getClass(), "tokenValue") != null
                || ReflectionUtils.findField(value.getClass(), "password") != null;
    }

    private static boolean isEntity(Class<?> type) {
        return Arrays.stream(type.getAnnotations())
                .anyMatch(each -> each.annotationType().getPackageName().equals("jakarta.persistence"));
    }

    @Override
    public @Nullable Object substitute(@Nullable Field field, Object value, String reason) {
        if (value instanceof GrantedAuthority authority && value.getClass().isSynthetic()) {
            // No code can depend on the class of a lambda.
            return standardForm(authority);
        }
        Object substitute = standardForm(value);
        onLoss.accept(describe(field, value) + " " + reason + ". The task gets "
                + (substitute == null ? "null" : "a " + substitute.getClass().getSimpleName())
                + " instead. If the task needs this value, pass its data as an argument; otherwise make the field"
                + " transient");
        return substitute;
    }

    private @Nullable Object standardForm(Object value) {
        if (value instanceof GrantedAuthority authority) {
            String text = authority.getAuthority();
            return StringUtils.hasText(text) ? new SimpleGrantedAuthority(text) : null;
        }
        if (value instanceof Authentication other) {
            Object principal = other.getPrincipal() == null || other.getPrincipal() == other
                    ? other.getName()
                    : other.getPrincipal();
            return other.isAuthenticated()
                    ? UsernamePasswordAuthenticationToken.authenticated(principal, null, other.getAuthorities())
                    : UsernamePasswordAuthenticationToken.unauthenticated(principal, null);
        }
        if (value instanceof UserDetails user) {
            return new User(user.getUsername(), "", user.getAuthorities());
        }
        if (value instanceof AuthenticatedPrincipal principal) {
            return principal.getName();
        }
        if (value instanceof Principal principal) {
            return principal.getName();
        }
        return null;
    }

    private static String describe(@Nullable Field field, Object value) {
        return field == null
                ? "a " + value.getClass().getName()
                : "the field " + field.getDeclaringClass().getName() + "." + field.getName();
    }
}

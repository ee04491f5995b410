package org.hatask.internal.security;

import java.lang.reflect.Field;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.hatask.internal.codec.Redactor;
import org.hatask.internal.security.CredentialNames.Match;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.util.NumberUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Removes the credentials from one {@link Authentication} while it is serialized, and replaces the parts that cannot be
 * serialized with Spring Security's standard classes. An instance is used by one thread.
 */
final class CredentialRedactor implements Redactor {

    /** Replaces a credential where null would break the object. */
    static final String PROTECTED = "[PROTECTED]";

    /** A shorter password could be equal to harmless text by chance. */
    private static final int MIN_COMPARED_LENGTH = 8;

    /** The claims of OpenID Connect that are removed from every user, so that their removal is not logged. */
    private static final Set<String> SESSION_CLAIMS = Set.of("sid", "session_state", "at_hash", "c_hash");

    private static final List<String> NAME_FIELDS = List.of("username", "userName", "login", "email", "name", "id");

    private final Authentication authentication;
    private final Consumer<String> onLoss;
    private final Consumer<String> onCredential;

    /** The credentials that the authentication itself reports. They are removed from fields of any name. */
    private final Set<String> knownCredentials = new HashSet<>();

    /** The texts that were removed, with a number that keeps their replacements distinct in sets and as keys. */
    private final Map<String, Integer> removed = new HashMap<>();

    /** The texts that were written. */
    private final Set<String> kept = new HashSet<>();

    /** The name of the user, if that name is or contains a credential. */
    private @Nullable String secretName;

    /**
     * @param onLoss receives a clause for each part that the task may need but does not get
     * @param onCredential receives a description of each other place in the application's data that has a credential
     */
    CredentialRedactor(Authentication authentication, Consumer<String> onLoss, Consumer<String> onCredential) {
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
        String text = textOf(credential);
        if (text != null
                && text.length() >= MIN_COMPARED_LENGTH
                && !(text.equals(authentication.getName()) && isChosenName(text))) {
            knownCredentials.add(text);
        }
    }

    /** The name of an account stays its name even if its owner has chosen the same text as the password. */
    private boolean isChosenName(String name) {
        return authentication.getPrincipal() instanceof UserDetails && !CredentialNames.looksGenerated(name);
    }

    /**
     * Returns whether the user's name is a credential, judging also by the parts that were written so far. If so, the
     * name is removed from all parts that are written afterwards.
     */
    boolean protectName(String name) {
        if (isCredentialAnywhere(name) || !name.isEmpty() && removed.containsKey(name) && !isChosenName(name)) {
            secretName = name;
        }
        return secretName != null;
    }

    /** Finds a name for a principal that only prints itself, and whose copy cannot be created to print it safely. */
    @Nullable
    String findName() {
        String printed = authentication.getName();
        if (kept.contains(printed)) {
            return printed;
        }
        Object principal = authentication.getPrincipal();
        for (String name : NAME_FIELDS) {
            Field field = principal == null ? null : ReflectionUtils.findField(principal.getClass(), name);
            Object value =
                    field != null && field.trySetAccessible() ? ReflectionUtils.getField(field, principal) : null;
            String text = value instanceof Number ? value.toString() : textOf(value);
            if (text != null
                    && !text.isEmpty()
                    && (kept.contains(text) || !removed.containsKey(text) && !isCredentialAnywhere(text))) {
                return text;
            }
        }
        return null;
    }

    @Override
    public @Nullable Object redact(Part part) {
        Object value = part.value();
        Field field = part.field();
        if ((value instanceof Integer || value instanceof Long) && CredentialNames.isNumericCredential(part.name())) {
            report(part);
            return field != null ? null : NumberUtils.convertNumberToTargetClass(0, ((Number) value).getClass());
        }
        String text = textOf(value);
        if (text == null) {
            if (field != null && isRemovedAsAWhole(part, field)) {
                report(part);
                return null;
            }
            // URLs are not serializable. The accessors of OAuth 2.0 claims convert the text back.
            return value instanceof URL url && (field == null || field.getType() == Object.class)
                    ? url.toString()
                    : value;
        }
        if (!text.equals(secretName) && !isCredentialAnywhere(text) && !isCredentialByName(part, text)) {
            kept.add(text);
            return value;
        }
        report(part);
        // A short password may equal the user's name by chance.
        if (text.length() >= MIN_COMPARED_LENGTH
                || match(part) == Match.SECRET && !part.name().startsWith("credential")) {
            removed.putIfAbsent(text, removed.size() + 1);
        }
        return replacement(part, text);
    }

    /** Returns the text of a value that can hold a textual credential, or null for all other values. */
    private static @Nullable String textOf(@Nullable Object value) {
        if (value instanceof char[] chars) {
            return new String(chars);
        }
        if (value instanceof byte[] bytes) {
            return new String(bytes, StandardCharsets.ISO_8859_1);
        }
        return value instanceof String
                        || value instanceof StringBuilder
                        || value instanceof StringBuffer
                        || value instanceof UUID
                ? value.toString()
                : null;
    }

    private @Nullable Object replacement(Part part, String text) {
        Field field = part.field();
        // The constructor of a record may reject null, an OAuth 2.0 token hashes its value, and a user needs a name.
        if (field != null
                && !field.getDeclaringClass().isRecord()
                && !part.name().equals("tokenValue")
                && (!text.equals(secretName) || isSpringsCredentials(field) || isEntity(field.getDeclaringClass()))) {
            return null;
        }
        boolean mustBeDistinct =
                part.isKey() || part.parent() != null && part.parent().value() instanceof Set;
        int number = mustBeDistinct ? removed.computeIfAbsent(text, key -> removed.size() + 1) : 0;
        String replacement = mustBeDistinct ? "[PROTECTED " + number + "]" : PROTECTED;
        Object value = part.value();
        if (value instanceof char[]) {
            return replacement.toCharArray();
        }
        if (value instanceof byte[]) {
            return replacement.getBytes(StandardCharsets.ISO_8859_1);
        }
        if (value instanceof UUID) {
            return new UUID(0, number);
        }
        if (value instanceof StringBuffer) {
            return new StringBuffer(replacement);
        }
        return value instanceof StringBuilder ? new StringBuilder(replacement) : replacement;
    }

    /**
     * Spring Security's fields for credentials and for the hash of a key have no other content. An attribute of an entity must be null, because saving
     * the entity would otherwise store the replacements.
     */
    private boolean isRemovedAsAWhole(Part part, Field field) {
        return (match(part) == Match.SECRET || match(part) == Match.PASSWORD)
                && !holdsMoreThanCredentials(part.value())
                && (isSpringsCredentials(field)
                        || !BeanUtils.isSimpleValueType(part.value().getClass())
                                && isEntity(field.getDeclaringClass()));
    }

    private static boolean isSpringsCredentials(Field field) {
        return isSprings(field)
                && (field.getName().equals("credentials") || field.getName().equals("keyHash"));
    }

    private static boolean isSprings(Field field) {
        return field.getDeclaringClass().getName().startsWith("org.springframework.");
    }

    private boolean isCredentialAnywhere(String text) {
        for (String known : knownCredentials) {
            if (text.equals(known) || text.contains(known) && CredentialNames.looksGenerated(known)) {
                return true;
            }
        }
        return CredentialNames.looksLikeCredential(text);
    }

    private boolean isCredentialByName(Part part, String text) {
        Part named = namedPart(part);
        if (named == null) {
            return false;
        }
        if (part.isKey()) {
            return CredentialNames.looksGenerated(text);
        }
        return switch (match(named)) {
            case HEADER -> CredentialNames.isHeaderValue(text);
            case SECRET -> named == part && part.field() != null || !CredentialNames.isPermission(text);
            default -> named == part || named.field() != null || !CredentialNames.isPermission(text);
        };
    }

    /** Returns the part itself or the nearest enclosing part whose name indicates a credential, or null. */
    private @Nullable Part namedPart(Part part) {
        Part header = null;
        for (Part each = part;
                each != null && (each == part || !holdsMoreThanCredentials(each.value()));
                each = each.parent()) {
            Match match = match(each);
            if (match == Match.HEADER) {
                header = each;
            } else if (match != Match.NONE) {
                return each;
            }
        }
        return header;
    }

    private static Match match(Part part) {
        // The claim "sid" is a session id, but a field of that name is usually another id.
        return CredentialNames.match(part.field() == null && part.name().equals("sid") ? "sessionId" : part.name());
    }

    private void report(Part part) {
        Part holder = part;
        while (holder.field() == null && holder.parent() != null) {
            holder = holder.parent();
        }
        Field field = holder.field();
        String place = describe(field, holder.value());
        if (field != null && holder == part && isEntity(field.getDeclaringClass())) {
            onLoss.accept(place + " is a credential and is null in the task, so saving that entity"
                    + " would erase the credential. Load the entity by its id before you change it");
        } else if (holder == part) {
            if (field == null
                    || !isSprings(field)
                    || match(part) == Match.NONE && !part.value().equals(secretName)) {
                onCredential.accept(place);
            }
        } else if (field == null || !isSprings(field) || !SESSION_CLAIMS.contains(part.name())) {
            // Any other key is data, which must not be logged.
            Part named = namedPart(part);
            onCredential.accept(
                    (named != null && named.field() == null ? "text under the key \"" + named.name() + "\"" : "text")
                            + " in " + place);
        }
    }

    /** Returns whether the object keeps its credential in a field of its own, next to claims or a user name. */
    private boolean holdsMoreThanCredentials(Object value) {
        return value instanceof Authentication
                || value instanceof GrantedAuthority
                || value == authentication.getPrincipal()
                || ReflectionUtils.findField(value.getClass(), "tokenValue") != null
                || ReflectionUtils.findField(value.getClass(), "password") != null;
    }

    private static boolean isEntity(Class<?> type) {
        return Arrays.stream(type.getAnnotations())
                .anyMatch(each -> each.annotationType().getPackageName().equals("jakarta.persistence"));
    }

    @Override
    public @Nullable Object substitute(Part part, String reason) {
        Field field = part.field();
        Object value = part.value();
        if (value instanceof GrantedAuthority authority && value.getClass().isSynthetic()) {
            // No code can depend on the class of a lambda.
            return standardForm(authority);
        }
        // The entry of a key object stays in its map.
        Object substitute = field == null && match(part) != Match.NONE ? PROTECTED : standardForm(value);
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

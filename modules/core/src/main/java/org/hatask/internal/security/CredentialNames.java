package org.hatask.internal.security;

import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.util.ConcurrentReferenceHashMap;

/** Recognizes credentials by the name of their field or map key, and by their text. Thread-safe. */
final class CredentialNames {

    /** How a name relates to credentials. */
    enum Match {
        NONE,
        /** The name only mentions a credential, as in {@code passwordHistory} or {@code failedPasswordAttempts}. */
        MENTIONS,
        /** The name ends with a credential, as in {@code encodedPassword} or {@code refresh_token}. */
        IS
    }

    private static final String PASSWORD = "(\\w*password|passwd|pwd|pw|passphrase|passcode|secret|credential|salt)s?";

    private static final Pattern IS = Pattern.compile("(.*_)?(" + PASSWORD
            + "|(pass|pin|t?otp|hash|hashe|jwt|cookie|j?session_?id|session_state"
            + "|(access|refresh|id|auth|api)?token(_?(value|string))?"
            + "|(api|private|access|reset|activation|signing|recovery|session|auth|otp|totp|mfa)_?key"
            + "|(pin|otp|recovery|backup|reset|activation|verification)_?code)s?)");

    private static final Pattern MENTIONS = Pattern.compile("(.*_)?" + PASSWORD + "_.*|password.*");
    private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z])(?=[A-Z0-9])|[^A-Za-z0-9]+");

    /** Matches the start of an encoded password, of a JSON web token, or of an HTTP authorization header. */
    private static final Pattern TEXT = Pattern.compile("\\$(2[abxy]?|argon2\\w*|[156y]|pbkdf2[\\w-]*|scrypt)\\$"
            + "|\\{(?i:bcrypt|noop|pbkdf2|scrypt|argon2|s?sha|md[45]|ldap)[^}]*}"
            + "|eyJ[\\w-]+\\.[\\w-]*\\.|Bearer \\S{16}");

    /** Longer map keys are data rather than names. */
    private static final int MAX_NAME_LENGTH = 200;

    private static final Map<String, Match> MATCHES = new ConcurrentReferenceHashMap<>();

    private CredentialNames() {}

    static Match match(String name) {
        return name.isEmpty() || name.length() > MAX_NAME_LENGTH
                ? Match.NONE
                : MATCHES.computeIfAbsent(name, CredentialNames::classify);
    }

    private static Match classify(String name) {
        String words = WORD_BOUNDARY.matcher(name).replaceAll("_").toLowerCase(Locale.ROOT);
        if (IS.matcher(words).matches()) {
            return Match.IS;
        }
        return MENTIONS.matcher(words).matches() ? Match.MENTIONS : Match.NONE;
    }

    static boolean looksLikeCredential(String text) {
        return !text.isEmpty()
                && "${eB".indexOf(text.charAt(0)) >= 0
                && TEXT.matcher(text).lookingAt();
    }
}

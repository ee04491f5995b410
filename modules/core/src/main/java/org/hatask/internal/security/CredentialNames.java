package org.hatask.internal.security;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.util.ConcurrentReferenceHashMap;

/** Recognizes credentials by the name of their field or map key, and by their text. Thread-safe. */
final class CredentialNames {

    /** How a name relates to credentials. */
    enum Match {
        NONE,
        /** The name of an HTTP authorization header, which applications also use for their own access rules. */
        HEADER,
        /** A name such as {@code secrets} or {@code refresh_token}, which may also name a protected resource. */
        SECRET,
        /** A name such as {@code encodedPassword} or {@code passwordHistory}. */
        PASSWORD
    }

    private static final String PASSWORD = "(\\w*password|passwd|pwd|pw|passphrase|passcode|secret|credential|salt)s?";

    private static final Pattern IS = Pattern.compile("(.*_)?(" + PASSWORD
            + "|(pass|pin|t?otp|hash|hashe|jwt|cookie|j?session_?id|session_state"
            + "|(access|refresh|id|auth|api)?token(_?(value|string))?"
            + "|(api|private|access|reset|activation|signing|recovery|session|auth|otp|totp|mfa)_?key"
            + "|(pin|otp|recovery|backup|reset|activation|verification)_?code)s?)");

    private static final Pattern NUMERIC = Pattern.compile(
            "(.*_)?(pin|t?otp|password|passcode|(pin|otp|recovery|backup|reset|activation|verification)_?code)");
    private static final Pattern MENTIONS = Pattern.compile("(.*_)?" + PASSWORD + "_.*|password.*");
    private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z])(?=[A-Z0-9])|[^A-Za-z0-9]+");

    /** Matches the start of an encoded password, of a JSON web token, or of an HTTP authorization header. */
    private static final Pattern TEXT = Pattern.compile("\\$(2[abxy]?|argon2\\w*|[156y]|pbkdf2[\\w-]*|scrypt)\\$"
            + "|\\{(?i:bcrypt|noop|pbkdf2|scrypt|argon2|s?sha|md[45]|ldap)[^}]*}"
            + "|eyJ[\\w-]+\\.[\\w-]*\\.|(?i:Bearer) \\S{16}");

    private static final Pattern HEADER = Pattern.compile("(.*_)?authorization(_header)?");
    private static final Pattern SCHEME =
            Pattern.compile("(?i)(Bearer|Basic|Digest|Negotiate|NTLM|DPoP|Token|Api-?Key|AWS\\S*) +\\S");
    private static final Pattern BASIC =
            Pattern.compile("(?i:Basic) ((?:[A-Za-z0-9+/]{4}){1,200}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?)");
    private static final Pattern USER_AND_PASSWORD = Pattern.compile("[ -~]*:[ -~]*");
    private static final Pattern GENERATED = Pattern.compile("(?=.*\\d)[\\w+/=-]{20,}");

    private static final String ACTION = "(read|write|create|update|delete|list|get|view|edit|manage|admin|owner|use"
            + "|execute|rotate|allow|deny|all|none|only|true|false|r|w|rw|ro|\\*)";
    private static final Pattern PERMISSION =
            Pattern.compile("(?i)([a-z]{1,20}[:._])?" + ACTION + "([_,: -]?" + ACTION + "){0,5}");

    /** Longer map keys are data rather than names. */
    private static final int MAX_NAME_LENGTH = 200;

    private static final Map<String, Match> MATCHES = new ConcurrentReferenceHashMap<>();

    private CredentialNames() {}

    static Match match(String name) {
        return name.isEmpty() || name.length() > MAX_NAME_LENGTH
                ? Match.NONE
                : MATCHES.computeIfAbsent(name, CredentialNames::classify);
    }

    /** Returns whether a number with this name is a credential, such as a PIN, and not a count such as {@code tokens}. */
    static boolean isNumericCredential(String name) {
        return match(name) != Match.NONE && NUMERIC.matcher(words(name)).matches();
    }

    private static String words(String name) {
        return WORD_BOUNDARY.matcher(name).replaceAll("_").toLowerCase(Locale.ROOT);
    }

    private static Match classify(String name) {
        String words = words(name);
        if (IS.matcher(words).matches() || MENTIONS.matcher(words).matches()) {
            return words.contains("pass") || words.contains("pw") ? Match.PASSWORD : Match.SECRET;
        }
        return HEADER.matcher(words).matches() ? Match.HEADER : Match.NONE;
    }

    /** Returns whether the text could be a generated key, as opposed to a name that a person has chosen. */
    static boolean looksGenerated(String text) {
        return GENERATED.matcher(text).matches();
    }

    /** Returns whether the text is an access right, such as {@code read} or {@code secrets:write}. */
    static boolean isPermission(String text) {
        return PERMISSION.matcher(text).matches();
    }

    /** Returns whether the value of an authorization header has a credential. */
    static boolean isHeaderValue(String text) {
        return SCHEME.matcher(text).lookingAt() || looksGenerated(text);
    }

    private static boolean isBasicHeader(String text) {
        Matcher basic = BASIC.matcher(text);
        return basic.matches()
                && USER_AND_PASSWORD
                        .matcher(new String(Base64.getDecoder().decode(basic.group(1)), StandardCharsets.ISO_8859_1))
                        .matches();
    }

    static boolean looksLikeCredential(String text) {
        return !text.isEmpty()
                && "${eBb".indexOf(text.charAt(0)) >= 0
                && (TEXT.matcher(text).lookingAt() || isBasicHeader(text));
    }
}

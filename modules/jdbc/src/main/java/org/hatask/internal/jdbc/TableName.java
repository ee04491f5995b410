package org.hatask.internal.jdbc;

import java.util.regex.Pattern;

/** Validates configured table names, because they are inserted into SQL statements without escaping. */
public final class TableName {

    /** Describes a valid name, for error messages. */
    public static final String EXPECTED = "a plain SQL name, optionally qualified as schema.table";

    private static final Pattern PLAIN = Pattern.compile("[A-Za-z_][A-Za-z0-9_$]*(\\.[A-Za-z_][A-Za-z0-9_$]*)*");

    private TableName() {}

    public static boolean isPlain(String name) {
        return PLAIN.matcher(name).matches();
    }
}

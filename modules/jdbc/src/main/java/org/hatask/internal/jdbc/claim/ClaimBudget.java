package org.hatask.internal.jdbc.claim;

import java.util.List;
import java.util.stream.Collectors;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.jdbc.rows.Column;

/** Counts the stored bytes of the rows that a claim takes against {@link ClaimRequest#MAX_BYTES}. An instance is used by one thread. */
public final class ClaimBudget {

    private static final List<String> LARGE_COLUMNS = List.of("arguments", Column.CONTEXT, "failure");

    /**
     * The SQL for the size of a row. PostgreSQL has the length before compression in the row. MySQL reads the whole value, so use this
     * only for locked rows.
     */
    public static final String ROW_BYTES = LARGE_COLUMNS.stream()
            .map(column -> "COALESCE(OCTET_LENGTH(" + column + "), 0)")
            .collect(Collectors.joining(" + "));

    /** Replaces {@code {columns}}. A value of more than {@code :share} bytes is null. */
    static final String SMALL_VALUES = "cluster, "
            + Column.join(
                    Column.IN_HISTORY,
                    column -> LARGE_COLUMNS.contains(column.name())
                            ? "CASE WHEN OCTET_LENGTH(%1$s) <= :share THEN %1$s END AS %1$s".formatted(column.name())
                            : column.name());

    private long used;

    ClaimBudget() {}

    /** Returns whether the claim may take another row. The size of that row does not matter, so that no task is too large. */
    boolean hasRoom() {
        return used < ClaimRequest.MAX_BYTES;
    }

    void add(long bytes) {
        used += bytes;
    }
}

package org.hatask.internal.coordination;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Why a node may be master, as conditions that the store checks: so a wrong or late opinion of who is entitled costs time, never
 * safety.
 *
 * @param guards must hold to become master
 * @param keeps must hold to stay master
 * @param releases ends it in an orderly hand-over
 * @param candidate the record whose end ends the mastership, or null
 */
record Entitlement(
        List<Write> guards,
        List<Write> keeps,
        List<Write> releases,
        @Nullable String candidate) {

    /** The existence of the candidate's own record says it all. */
    static Entitlement ofCandidate(String path) {
        List<Write> exists = List.of(Write.exists(path));
        return new Entitlement(exists, exists, List.of(Write.delete(path, Write.ANY)), path);
    }
}

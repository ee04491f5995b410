package org.hatask.internal.coordination;

import java.util.List;
import java.util.regex.Pattern;
import org.hatask.internal.cluster.Assignment;

/** Where a cluster keeps what in the store. Absolute: every client, ours or a human's, sees the same. */
public final class StorePaths {

    /** The parent of all clusters. */
    public static final String SHARED = "/ha";

    private static final Pattern NAME = Pattern.compile("[!-~&&[^/]]{3,500}");

    private final String root;

    public StorePaths(String cluster) {
        this.root = SHARED + "/" + cluster;
    }

    public String root() {
        return root;
    }

    public String members() {
        return root + "/members";
    }

    public String member(String nodeId) {
        return members() + "/" + nodeId;
    }

    /** The candidates. */
    public String election() {
        return root + "/election";
    }

    /** Whether it can be the record of a candidate. */
    boolean isCandidate(String path) {
        String parent = election() + "/";
        return path.startsWith(parent)
                && NAME.matcher(path.substring(parent.length())).matches();
    }

    public String master() {
        return root + "/master";
    }

    /** Its version is the epoch. */
    public String epoch() {
        return root + "/epoch";
    }

    /** What operators have decided: who shall be master, who is drained. */
    public String assigned() {
        return root + "/assigned";
    }

    /** Who has seen that a master's process is gone. */
    public String gone() {
        return root + "/gone";
    }

    /** Returns the parent of the records of {@link CrashWitnesses}. */
    public String refused() {
        return root + "/refused";
    }

    public String history() {
        return root + "/history";
    }

    /** What the master renews; its time of modification is the master's last sign of life by the store's clock. */
    public String lease() {
        return root + "/lease";
    }

    /** Who is master of which group. */
    public String groups() {
        return root + "/groups";
    }

    /** Who can be master of groups, each as a record of a session. */
    public String leaders() {
        return root + "/leaders";
    }

    /** The record of one of them. */
    public String leader(Assignment.Leader leader) {
        return leaders() + "/" + leader;
    }

    /** The declarations of the admitted versions. Each admitted session owns a record below it. */
    public String declarations() {
        return root + "/declarations";
    }

    /** What must exist before anything else, parents first. */
    public List<String> persistent() {
        return List.of(
                SHARED,
                root,
                members(),
                election(),
                assigned(),
                gone(),
                refused(),
                epoch(),
                history(),
                lease(),
                groups(),
                leaders(),
                declarations());
    }
}

package org.hatask.internal.coordination.store;

import java.util.List;
import java.util.regex.Pattern;
import org.hatask.internal.cluster.Assignment;

/** The paths of a cluster's records in the coordination {@link CoordinationStore}. The paths are absolute, so they are the same in external tools. */
public record StorePaths(String cluster) {

    /** The parent of the records of all clusters. */
    public static final String SHARED = "/ha";

    private static final Pattern CANDIDATE_NAME = Pattern.compile("[!-~&&[^/]]{3,500}");

    public String root() {
        return SHARED + "/" + cluster;
    }

    public String members() {
        return root() + "/members";
    }

    public String member(String nodeId) {
        return members() + "/" + nodeId;
    }

    /** Returns the parent of the candidate records, with which nodes enter the election. */
    public String election() {
        return root() + "/election";
    }

    /** Returns whether the path is valid for a candidate record. */
    public boolean isCandidate(String path) {
        String parent = election() + "/";
        return path.startsWith(parent)
                && CANDIDATE_NAME.matcher(path.substring(parent.length())).matches();
    }

    public String master() {
        return root() + "/master";
    }

    /** Returns the record whose version is the current epoch. */
    public String epoch() {
        return root() + "/epoch";
    }

    /** Returns the record of the operator commands: the appointed master and the drained nodes. */
    public String assigned() {
        return root() + "/assigned";
    }

    /** Returns the parent of the witness records of {@code DeadMasterRemover}. */
    public String gone() {
        return root() + "/gone";
    }

    /** Returns the parent of the records of {@code CrashWitnesses}. */
    public String refused() {
        return root() + "/refused";
    }

    /** Returns the parent of the records of {@code StoreLinkReports}. */
    public String unreachable() {
        return root() + "/unreachable";
    }

    public String history() {
        return root() + "/history";
    }

    /** Returns the record that the master renews. Its modification time is the master's last heartbeat on the store's clock. */
    public String lease() {
        return root() + "/lease";
    }

    /** Returns the record of the {@link Assignment}. */
    public String groups() {
        return root() + "/groups";
    }

    /** Returns the parent of the ephemeral records that register nodes as possible masters of partitions. */
    public String leaders() {
        return root() + "/leaders";
    }

    /** Returns the registration record of a leader. */
    public String leader(Assignment.Leader leader) {
        return leaders() + "/" + leader;
    }

    /** Returns the record of the task declarations of each application version. Each admitted session owns a child record. */
    public String declarations() {
        return root() + "/declarations";
    }

    /** Returns the parent of the records with which nodes without a task store run their schedules. */
    public String schedules() {
        return root() + "/schedules";
    }

    /** Returns the records that must exist before any other write, parents first. */
    public List<String> persistent() {
        return List.of(
                SHARED,
                root(),
                members(),
                election(),
                assigned(),
                gone(),
                refused(),
                unreachable(),
                epoch(),
                history(),
                lease(),
                groups(),
                leaders(),
                schedules(),
                declarations());
    }
}

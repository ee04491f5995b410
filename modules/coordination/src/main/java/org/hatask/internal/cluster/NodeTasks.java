package org.hatask.internal.cluster;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds the task list of a member record, which maps each task name to the hash of the signature. During a rolling update the nodes have
 * different tasks, and the list lets a caller skip the nodes that cannot execute a call. The hash is {@link String#hashCode()}, because the
 * JDK specifies and caches that value. A collision is harmless: the receiving node compares the full signatures and refuses the call.
 */
public final class NodeTasks {

    /**
     * The size limit of the list, enough for about 500 tasks. Every node reads every changed record, and ZooKeeper limits a record to one
     * megabyte. A longer list is omitted, and callers then rely on the node's response.
     */
    public static final int MAX_BYTES = 16 * 1024;

    private static final int BYTES_PER_ENTRY = 16;

    private NodeTasks() {}

    /**
     * Returns the task list for a member record.
     *
     * @param signatures the signatures by task name
     * @return the hashes by task name, or null (unknown) if the list would be too long
     */
    public static @Nullable Map<String, Integer> of(Map<String, String> signatures) {
        Map<String, Integer> hashes = new TreeMap<>();
        signatures.forEach((name, signature) -> hashes.put(name, signature.hashCode()));
        return fitsInRecord(hashes.keySet()) ? Collections.unmodifiableMap(hashes) : null;
    }

    /** Returns whether a list with these task names fits into a record. */
    public static boolean fitsInRecord(Iterable<String> names) {
        long bytes = 0;
        for (String name : names) {
            bytes += name.getBytes(StandardCharsets.UTF_8).length + BYTES_PER_ENTRY;
        }
        return bytes <= MAX_BYTES;
    }
}

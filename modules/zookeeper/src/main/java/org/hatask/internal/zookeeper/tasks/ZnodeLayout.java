package org.hatask.internal.zookeeper.tasks;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.zookeeper.common.PathUtils;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * Defines the ZooKeeper paths of the task store below the cluster's root. A <em>bucket</em> is one of 64 parent znodes,
 * chosen by a hash of the child's znode name, so that no list of children becomes too long. A <em>worker</em> here is
 * any cluster node that claims durable tasks, including the master. A <em>task id</em> identifies one stored call, and
 * a <em>task name</em> identifies the task method.
 *
 * <ul>
 *   <li>{@code /tasks/<bucket>/<taskId>} holds the record of a task.
 *   <li>{@code /tasks/workers/<worker>} registers a worker, and holds the length of its lease in milliseconds.
 *   <li>{@code /tasks/paused/<name>} marks a paused task name. Each pause also increments the version of the parent,
 *       which every claim checks, so that a node with an outdated cache cannot claim a paused task.
 *   <li>{@code /tasks/clock} is written to obtain ZooKeeper's time.
 *   <li>{@code /task-keys/<bucket>/<hash>} maps an idempotency key to a task id. Keys need no watch, so they are outside of {@code
 *       /tasks}.
 *   <li>{@code /task-activity/<minute>-<source>} holds the figures of one node for one minute, and needs no watch either.
 * </ul>
 */
final class ZnodeLayout {

    static final int BUCKETS = 64;

    private static final Pattern ID = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}");
    private static final String WORKERS = "workers";
    private static final String PAUSED = "paused";
    private static final String CLOCK = "clock";
    private static final List<String> BUCKET_NAMES =
            IntStream.range(0, BUCKETS).mapToObj(ZnodeLayout::bucket).toList();

    private final String root;

    ZnodeLayout(String root) {
        this.root = root;
    }

    /** Returns the root of the watched subtree. */
    String tasks() {
        return root + "/tasks";
    }

    /** Returns the root of the idempotency keys. */
    String keys() {
        return root + "/task-keys";
    }

    String activity() {
        return root + "/task-activity";
    }

    String workers() {
        return tasks() + "/" + WORKERS;
    }

    String worker(String worker) {
        return workers() + "/" + worker;
    }

    String paused() {
        return tasks() + "/" + PAUSED;
    }

    String clock() {
        return tasks() + "/" + CLOCK;
    }

    String bucketPath(String bucket) {
        return tasks() + "/" + bucket;
    }

    String task(String id) {
        return bucketPath(bucketOf(id)) + "/" + id;
    }

    /** Returns the path of the task's idempotency key, or null if the task has no key. */
    @Nullable
    String idempotencyKeyPath(TaskRecord task) {
        String key = task.key();
        return key == null ? null : idempotencyKeyPath(task.task(), key);
    }

    String idempotencyKeyPath(String taskName, String key) {
        // The length keeps the text unambiguous if the task name or the key contains spaces.
        String hash = sha256(taskName.length() + " " + taskName + " " + key);
        return keys() + "/" + bucketOf(hash) + "/" + hash;
    }

    String pausedTask(String taskName) {
        return paused() + "/" + encode(taskName);
    }

    static List<String> buckets() {
        return BUCKET_NAMES;
    }

    static String bucketOf(String name) {
        return BUCKET_NAMES.get(Math.floorMod(name.hashCode(), BUCKETS));
    }

    /** Returns whether the text is a valid task id. */
    static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    /** Returns whether the text is a valid znode name. */
    static boolean isName(String text) {
        try {
            PathUtils.validatePath("/" + text);
            return !text.isEmpty() && !text.contains("/");
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns the structural paths below the cluster's root, parents first. They must exist before a task can be stored. */
    List<String> structuralPaths() {
        return Stream.of(
                        Stream.of(tasks(), keys(), workers(), paused(), clock()),
                        BUCKET_NAMES.stream().map(this::bucketPath),
                        BUCKET_NAMES.stream().map(bucket -> keys() + "/" + bucket))
                .flatMap(paths -> paths)
                .toList();
    }

    /** Returns the cluster's root and its ancestors, parents first. */
    List<String> parents() {
        return IntStream.range(1, root.length() + 1)
                .filter(end -> end == root.length() || root.charAt(end) == '/')
                .mapToObj(end -> root.substring(0, end))
                .toList();
    }

    /** Classifies a path below {@link #tasks}. */
    ZnodeKind classify(String path) {
        String[] names =
                path.substring(Math.min(path.length(), tasks().length() + 1)).split("/");
        if (names.length == 1) {
            return new ZnodeKind.Structural();
        }
        if (names.length > 2) {
            return new ZnodeKind.Foreign();
        }
        return switch (names[0]) {
            case WORKERS -> new ZnodeKind.WorkerZnode(names[1]);
            case PAUSED -> new ZnodeKind.PauseZnode();
            default ->
                bucketOf(names[1]).equals(names[0]) ? new ZnodeKind.TaskZnode(names[1]) : new ZnodeKind.Foreign();
        };
    }

    /** Identifies the purpose of a znode. */
    sealed interface ZnodeKind {
        /** A znode of the layout itself, such as a bucket. */
        record Structural() implements ZnodeKind {}

        record TaskZnode(String id) implements ZnodeKind {}

        record WorkerZnode(String worker) implements ZnodeKind {}

        /** The marker of a paused task name. */
        record PauseZnode() implements ZnodeKind {}

        /** A znode that the task store did not create. */
        record Foreign() implements ZnodeKind {}
    }

    /** Returns the task name for the znode name of a pause marker, or empty if the encoding is invalid. */
    static Optional<String> decode(String name) {
        try {
            return Optional.of(URLDecoder.decode(name, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String encode(String name) {
        String encoded = URLEncoder.encode(name, StandardCharsets.UTF_8);
        // ZooKeeper rejects the names "." and "..".
        return encoded.chars().allMatch(c -> c == '.') ? encoded.replace(".", "%2E") : encoded;
    }

    private static String bucket(int number) {
        return String.format("%02x", number);
    }

    private static String sha256(String text) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            return HexFormat.of().formatHex(digest.digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }
}

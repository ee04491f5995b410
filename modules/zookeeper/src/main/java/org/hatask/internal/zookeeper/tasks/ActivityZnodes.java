package org.hatask.internal.zookeeper.tasks;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.hatask.internal.zookeeper.tasks.ZooKeeperTaskStore.OperationDeadline;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the {@linkplain ActivityRecord activity} of the nodes. Only operators read these znodes, so no node caches them.
 * Thread-safe.
 *
 * @param parent the path of the parent znode, which the first write creates
 */
record ActivityZnodes(String parent, ZooKeeperAccess access, CacheSynchronizer synchronizer) {

    /** The minute in milliseconds since 1970, and the source. */
    private static final Pattern NAME = Pattern.compile("\\d{1,15}-\\w+");

    void save(ActivityRecord record, Instant keptFrom, OperationDeadline deadline) {
        String path = parent + "/" + record.minute().toEpochMilli() + "-" + record.source();
        byte[] figures = record.figures().getBytes(StandardCharsets.UTF_8);
        Code code = deadline.write(List.of(Op.setData(path, figures, -1)), () -> {});
        if (code != Code.NONODE) {
            deadline.requireOk(code);
            return;
        }
        create(parent, new byte[0], deadline);
        create(path, figures, deadline);
        // Once for each new znode is often enough. Another node may delete the same znodes, so errors are ignored.
        names(deadline).stream()
                .filter(name -> minuteOf(name).isBefore(keptFrom))
                .map(name -> synchronizer.write(List.of(Op.delete(parent + "/" + name, -1)), () -> {}))
                .toList()
                .forEach(deadline::get);
    }

    private void create(String path, byte[] content, OperationDeadline deadline) {
        Code code =
                deadline.write(List.of(Op.create(path, content, access.acl(path), CreateMode.PERSISTENT)), () -> {});
        if (code != Code.NODEEXISTS) {
            deadline.requireOk(code);
        }
    }

    List<ActivityRecord> read(Instant from, int atMost, OperationDeadline deadline) {
        Map<String, CompletableFuture<@Nullable String>> reads = new LinkedHashMap<>();
        names(deadline).stream()
                .filter(name -> !minuteOf(name).isBefore(from))
                .sorted(Comparator.comparing(ActivityZnodes::minuteOf).reversed())
                .limit(atMost)
                .forEach(name -> reads.put(name, synchronizer.fetchText(parent + "/" + name)));
        List<ActivityRecord> records = new ArrayList<>();
        reads.forEach((name, read) -> {
            String figures = deadline.get(read);
            if (figures != null) {
                records.add(new ActivityRecord(minuteOf(name), name.substring(name.indexOf('-') + 1), figures));
            }
        });
        return records;
    }

    private List<String> names(OperationDeadline deadline) {
        deadline.awaitSynced();
        List<String> names = deadline.get(synchronizer.fetchChildren(parent));
        if (names == null) {
            throw deadline.unavailable("the children of " + parent + " could not be read", null);
        }
        return names.stream().filter(NAME.asMatchPredicate()).toList();
    }

    private static Instant minuteOf(String name) {
        return Instant.ofEpochMilli(Long.parseLong(name.substring(0, name.indexOf('-'))));
    }
}

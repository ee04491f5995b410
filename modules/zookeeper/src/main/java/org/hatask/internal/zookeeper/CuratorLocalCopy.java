package org.hatask.internal.zookeeper;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.zookeeper.data.Stat;
import org.hatask.internal.coordination.store.CoordinationStore.LocalCopy;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.StoreRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an in-memory copy of one znode, or of the znodes below it, up to date with a {@link CuratorCache}. The
 * callbacks run on the coordination loop, the single thread that runs the coordination work of a node.
 */
final class CuratorLocalCopy implements LocalCopy {

    private static final Logger log = LoggerFactory.getLogger(CuratorLocalCopy.class);
    private static final byte[] EMPTY = {};

    private final String path;
    private final CuratorCache cache;

    CuratorLocalCopy(
            CuratorFramework client, String path, boolean recursive, Loop loop, Runnable onLoaded, Runnable onChanged) {
        this.path = path;
        this.cache = CuratorCache.builder(client, path)
                .withOptions(
                        recursive
                                ? new CuratorCache.Options[0]
                                : new CuratorCache.Options[] {CuratorCache.Options.SINGLE_NODE_CACHE})
                .withExceptionHandler(e -> log.debug("Could not read znode {} into the cache", path, e))
                .build();
        cache.listenable()
                .addListener(CuratorCacheListener.builder()
                        .forInitialized(() -> loop.execute(onLoaded))
                        .forAll((type, before, after) -> loop.execute(onChanged))
                        .build());
    }

    static StoreRecord toRecord(String path, byte[] data, Stat stat) {
        return new StoreRecord(
                path,
                data == null ? EMPTY : data,
                stat.getVersion(),
                stat.getEphemeralOwner(),
                stat.getMzxid(),
                Instant.ofEpochMilli(stat.getMtime()));
    }

    private static StoreRecord toRecord(ChildData data) {
        return toRecord(data.getPath(), data.getData(), data.getStat());
    }

    @Override
    public void start() {
        cache.start();
    }

    @Override
    public Optional<StoreRecord> get(String recordPath) {
        return cache.get(recordPath).map(CuratorLocalCopy::toRecord);
    }

    @Override
    public List<StoreRecord> all() {
        return cache.stream()
                .filter(data -> !data.getPath().equals(path))
                .map(CuratorLocalCopy::toRecord)
                .toList();
    }

    @Override
    public void close() {
        cache.close();
    }
}

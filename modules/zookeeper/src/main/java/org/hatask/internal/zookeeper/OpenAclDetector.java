package org.hatask.internal.zookeeper;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.data.ACL;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StorePaths;
import org.hatask.internal.coordination.StoreSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds nodes of the cluster that everybody may write although there are credentials: they were made before those were set, and
 * who creates what exists already changes nothing of it.
 */
final class OpenAclDetector implements Store.SessionListener {

    private static final Logger log = LoggerFactory.getLogger(OpenAclDetector.class);
    private static final String PROBLEM = "acl";
    private static final List<String> OPEN_BY_DEFAULT = List.of("/", "/zookeeper", "/zookeeper/quota");

    private final ZooKeeperStore store;

    OpenAclDetector(ZooKeeperStore store) {
        this.store = store;
    }

    @Override
    public void onConnected(StoreSession connected) {
        ZooKeeperSession session = store.session();
        if (store.settings().auth() != null && session != null) {
            store.loop().execute(() -> check(session));
        }
    }

    private void check(ZooKeeperSession session) {
        if (store.settings().ownServer() != null) {
            // An embedded quorum belongs to this cluster. Its client port already refuses strangers; this is a second
            // barrier.
            OPEN_BY_DEFAULT.forEach(session::restrict);
        }
        StorePaths paths = store.paths();
        List<String> all = new ArrayList<>(paths.persistent());
        all.remove(StorePaths.SHARED);
        List<String> open = new ArrayList<>();
        // Sent at once, answered in order: one round trip for all.
        CompletableFuture<?> last = CompletableFuture.completedFuture(null);
        for (String path : all) {
            last = session.acl(path)
                    .thenAcceptAsync(
                            acl -> {
                                if (isOpen(acl)) {
                                    open.add(path);
                                }
                            },
                            store.loop())
                    .whenComplete(store.loop()::reportFailure);
        }
        last.thenRunAsync(() -> report(open), store.loop()).whenComplete(store.loop()::reportFailure);
    }

    /** Ours name one password, and besides it only whom ZooKeeper itself has authenticated. */
    private static boolean isOpen(@Nullable List<ACL> acl) {
        List<String> schemes = acl == null
                ? List.of()
                : acl.stream()
                        .filter(entry -> entry.getPerms() != 0)
                        .map(entry -> entry.getId().getScheme())
                        .toList();
        return schemes.contains("world") || schemes.contains("ip") || Collections.frequency(schemes, "digest") > 1;
    }

    private void report(List<String> open) {
        if (open.isEmpty()) {
            store.problems().clear(PROBLEM);
            return;
        }
        String root = store.paths().root();
        String text = "ha.zookeeper.auth is set, but " + String.join(", ", open)
                + " in ZooKeeper were made before it, or by somebody else, and are open to others: stop all nodes of the"
                + " cluster and delete " + root + " (deleteall " + root
                + " in zkCli.sh), then it is made anew";
        if (store.problems().show(PROBLEM, text)) {
            log.warn("[{}] {}", store.cluster(), text);
        }
    }
}

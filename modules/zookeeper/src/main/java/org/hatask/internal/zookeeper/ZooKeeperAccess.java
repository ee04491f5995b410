package org.hatask.internal.zookeeper;

import java.util.List;
import java.util.function.Function;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.data.ACL;

/**
 * Gives the task store access to the cluster's data in ZooKeeper.
 *
 * @param client the task store's own client, so that its requests cannot delay the master's heartbeats;
 *     {@link ZooKeeperStore} starts and closes the client
 * @param root the root path of the cluster
 * @param acls returns the ACL for a new znode, by path; ZooKeeper does not inherit ACLs from the parent
 */
public record ZooKeeperAccess(CuratorFramework client, String root, Function<String, List<ACL>> acls) {

    public List<ACL> acl(String path) {
        return acls.apply(path);
    }
}

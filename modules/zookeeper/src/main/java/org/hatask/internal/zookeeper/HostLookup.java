package org.hatask.internal.zookeeper;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Collections;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.StaticHostProvider;
import org.hatask.internal.coordination.store.CoordinationProblems;

/**
 * Resolves the host of a ZooKeeper server at every connection attempt, because a name may become resolvable later. Logs an unknown
 * host once, whereas ZooKeeper's client would log a stack trace at every attempt.
 */
record HostLookup(CoordinationProblems problems, StaticHostProvider.Resolver dns)
        implements StaticHostProvider.Resolver {

    HostLookup(CoordinationProblems problems) {
        this(problems, InetAddress::getAllByName);
    }

    StaticHostProvider servers(String connectString) {
        return new StaticHostProvider(new ConnectStringParser(connectString).getServerAddresses(), this);
    }

    @Override
    public InetAddress[] getAllByName(String name) {
        String problemKey = "host " + name;
        try {
            InetAddress[] found = dns.getAllByName(name);
            // From version 3.10, the client takes the first address, and so would keep trying a dead server.
            Collections.shuffle(Arrays.asList(found));
            problems.clear(problemKey);
            return found;
        } catch (UnknownHostException e) {
            String text = "Cannot resolve the ZooKeeper host '" + name
                    + "'. Correct ha.zookeeper.connect-string or the DNS entry. This node keeps retrying";
            problems.warn(problemKey, text);
            return new InetAddress[0];
        }
    }
}

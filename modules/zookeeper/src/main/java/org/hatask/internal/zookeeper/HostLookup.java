package org.hatask.internal.zookeeper;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.StaticHostProvider;
import org.hatask.internal.coordination.CoordinationProblems;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the addresses of ZooKeeper's servers each time that one is tried, as a name may be known later. Tells once of one that is not,
 * where ZooKeeper's client would do so with a stack trace at every try.
 */
final class HostLookup implements StaticHostProvider.Resolver {

    private static final Logger log = LoggerFactory.getLogger(HostLookup.class);

    private final String cluster;
    private final CoordinationProblems problems;

    HostLookup(String cluster, CoordinationProblems problems) {
        this.cluster = cluster;
        this.problems = problems;
    }

    static Collection<InetSocketAddress> addresses(String connectString) {
        return new ConnectStringParser(connectString).getServerAddresses();
    }

    StaticHostProvider servers(String connectString) {
        return new StaticHostProvider(addresses(connectString), this);
    }

    @Override
    public InetAddress[] getAllByName(String name) throws UnknownHostException {
        String part = "host " + name;
        try {
            InetAddress[] found = InetAddress.getAllByName(name);
            problems.clear(part);
            return found;
        } catch (UnknownHostException e) {
            String text = "this machine does not know ZooKeeper's host '" + name
                    + "': correct ha.zookeeper.connect-string, or the name service";
            if (problems.show(part, text)) {
                log.warn("[{}] {}; trying again", cluster, text);
            }
            throw e;
        }
    }
}

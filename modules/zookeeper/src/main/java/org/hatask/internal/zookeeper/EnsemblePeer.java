package org.hatask.internal.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peer of the ensemble that this node hosts; on a node that is not listed it does nothing. Starts on a thread of its own
 * and tries again for ever, since a quorum needs the others and they may come later. Its data is kept, so that a restarted
 * peer goes on where it was.
 *
 * <p>When the process dies the quorum goes on without it while more
 * than half of the peers live.
 */
public final class EnsemblePeer extends HostedServer {

    private static final Logger log = LoggerFactory.getLogger(EnsemblePeer.class);
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final EnsembleSettings ensemble;
    private final Optional<EnsembleSettings.Peer> own;
    private final Path dataDir;
    private final Duration tick;
    private final ServerLogin login;

    private @Nullable String reported;

    /**
     * @param nodeId the own node, which need not be listed
     * @param dataDir of this peer alone
     * @param tick see {@link DevelopmentServer#tickTime}; the same on all nodes
     * @param login required from peers and clients
     */
    public EnsemblePeer(EnsembleSettings ensemble, String nodeId, Path dataDir, Duration tick, ServerLogin login) {
        super(RETRY);
        this.ensemble = ensemble;
        this.own = ensemble.peerOf(nodeId);
        this.dataDir = dataDir;
        this.tick = tick;
        this.login = login;
    }

    /**
     * Starts the peer. Returns at once.
     *
     * @throws IllegalStateException when the data directory belongs to another peer
     */
    @Override
    public void start() {
        own.ifPresent(peer -> {
            prepare(peer);
            super.start();
        });
    }

    private void prepare(EnsembleSettings.Peer peer) {
        Path data = dataDir.resolve("data");
        Path myid = data.resolve("myid");
        String number = Integer.toString(peer.number());
        try {
            EmbeddedZooKeeper.createPrivate(data);
            if (Files.exists(myid)) {
                String found = Files.readString(myid).strip();
                if (!found.equals(number)) {
                    throw new IllegalStateException("the data in " + dataDir + " is that of peer " + found
                            + " of ha.zookeeper.embedded.ensemble, but node '" + peer.nodeId() + "' is peer " + number
                            + ": restore the order of the list, or delete the directory to start as a new peer");
                }
            } else {
                Files.writeString(myid, number);
            }
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the data directory " + dataDir + " of the embedded ZooKeeper peer cannot be written: "
                            + e.getMessage(),
                    e);
        }
    }

    @Override
    @Nullable
    EmbeddedZooKeeper tryToStart() {
        EnsembleSettings.Peer peer = own.orElseThrow();
        String clientAddress = ensemble.clientAddress(peer);
        try {
            InetSocketAddress named =
                    HostLookup.addresses(clientAddress).iterator().next();
            EmbeddedZooKeeper server = EmbeddedZooKeeper.start(
                    configuration(),
                    new InetSocketAddress(named.getHostString(), named.getPort()),
                    new ClientPort(login));
            log.info(
                    "peer {} of the embedded ZooKeeper ensemble {} is up; clients at {}, data in {}",
                    peer.number(),
                    ensemble.servers(),
                    clientAddress,
                    dataDir);
            return server;
        } catch (Exception e) {
            String problem = EmbeddedZooKeeper.describeRootCause(e);
            if (!problem.equals(reported)) {
                reported = problem;
                log.warn("peer {} at {} cannot start, trying again: {}", peer.number(), clientAddress, problem);
            }
            return null;
        }
    }

    private Properties configuration() {
        Properties properties = EmbeddedZooKeeper.configuration(dataDir.resolve("data"), tick);
        properties.setProperty("standaloneEnabled", "false");
        login.addTo(properties);
        for (EnsembleSettings.Peer peer : ensemble.peers()) {
            properties.setProperty("server." + peer.number(), peer.line());
        }
        return properties;
    }
}

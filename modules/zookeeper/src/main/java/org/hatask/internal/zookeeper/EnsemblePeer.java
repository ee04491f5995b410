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
import org.springframework.core.NestedExceptionUtils;

/**
 * Runs a ZooKeeper server inside this node, so that a cluster needs no separate ZooKeeper installation. The servers of
 * several nodes replicate the same data and form an <em>ensemble</em>, in which each server is a <em>peer</em>. Does
 * nothing on a node that is not listed in the ensemble. The peer starts in the background and retries without limit,
 * because the other peers may start later. The data is kept across restarts.
 *
 * <p>The ensemble stays available while more than half of its peers are running.
 */
public final class EnsemblePeer extends HostedServer {

    private static final Logger log = LoggerFactory.getLogger(EnsemblePeer.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final EnsembleSettings ensemble;
    private final Optional<EnsembleSettings.Peer> ownPeer;
    private final Path dataDir;
    private final Duration tick;
    private final ServerLogin login;

    private @Nullable String lastLoggedProblem;

    /**
     * Creates a peer that is not yet started.
     *
     * @param nodeId the id of this node, which does not have to be listed
     * @param dataDir a directory that no other peer uses
     * @param tick ZooKeeper's basic time unit for heartbeats and timeouts, from {@link DevelopmentServer#tickTime}; the same on all nodes
     * @param login the credentials that peers and clients must present
     */
    public EnsemblePeer(EnsembleSettings ensemble, String nodeId, Path dataDir, Duration tick, ServerLogin login) {
        super(RETRY_DELAY);
        this.ensemble = ensemble;
        this.ownPeer = ensemble.peerOf(nodeId);
        this.dataDir = dataDir;
        this.tick = tick;
        this.login = login;
    }

    /**
     * Starts the peer in the background.
     *
     * @throws IllegalStateException if the data directory belongs to another peer or is not writable
     */
    @Override
    public void start() {
        ownPeer.ifPresent(peer -> {
            prepareDataDirectory(peer);
            super.start();
        });
    }

    /** Creates the data directory, and writes or checks the file {@code myid}, from which ZooKeeper reads the peer's number. */
    private void prepareDataDirectory(EnsembleSettings.Peer peer) {
        Path data = dataDir.resolve("data");
        Path myid = data.resolve("myid");
        String number = Integer.toString(peer.number());
        try {
            EmbeddedZooKeeper.createOwnerOnlyDirectory(data);
            if (Files.exists(myid)) {
                String found = Files.readString(myid).strip();
                if (!found.equals(number)) {
                    throw new IllegalStateException("The data in " + dataDir + " belongs to peer " + found
                            + " of ha.zookeeper.embedded.ensemble, but node '" + peer.nodeId() + "' is peer " + number
                            + ". A peer's number is its position in that list."
                            + " Restore the order of the list, or delete the directory to start as a new peer");
                }
            } else {
                Files.writeString(myid, number);
            }
        } catch (IOException e) {
            throw new IllegalStateException(
                    "The data directory " + dataDir + " of the embedded ZooKeeper peer cannot be written: "
                            + e.getMessage() + ". Fix its permissions, or change ha.zookeeper.embedded.data-dir",
                    e);
        }
    }

    @Override
    @Nullable
    EmbeddedZooKeeper tryToStart() {
        EnsembleSettings.Peer peer = ownPeer.orElseThrow();
        String clientAddress = ensemble.clientAddress(peer);
        try {
            InetSocketAddress unresolved =
                    HostLookup.addresses(clientAddress).iterator().next();
            // The parsed address is unresolved. Creating a new address looks up the host, which binding requires.
            EmbeddedZooKeeper server = EmbeddedZooKeeper.start(
                    configuration(),
                    new InetSocketAddress(unresolved.getHostString(), unresolved.getPort()),
                    new ClientPort(login));
            log.info(
                    "Started peer {} of the embedded ZooKeeper ensemble {}; client address {}, data in {}",
                    peer.number(),
                    ensemble.servers(),
                    clientAddress,
                    dataDir);
            return server;
        } catch (Exception e) {
            String problem = NestedExceptionUtils.getMostSpecificCause(e).toString();
            if (!problem.equals(lastLoggedProblem)) {
                lastLoggedProblem = problem;
                log.warn(
                        "Could not start peer {} of the embedded ZooKeeper ensemble at {}; retrying: {}."
                                + " The ensemble works only while more than half of its peers run",
                        peer.number(),
                        clientAddress,
                        problem);
            }
            return null;
        }
    }

    private Properties configuration() {
        Properties properties = EmbeddedZooKeeper.configuration(dataDir.resolve("data"), tick);
        properties.setProperty("standaloneEnabled", "false");
        login.addTo(properties);
        for (EnsembleSettings.Peer peer : ensemble.peers()) {
            properties.setProperty("server." + peer.number(), peer.serverProperty());
        }
        return properties;
    }
}

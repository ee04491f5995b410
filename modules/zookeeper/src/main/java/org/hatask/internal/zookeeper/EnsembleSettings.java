package org.hatask.internal.zookeeper;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes an embedded ensemble: a group of ZooKeeper servers, called peers, that run inside the listed nodes and
 * replicate the same data. The list must have the same order on every node, because a peer's number is its position in
 * the list.
 *
 * @param peers the peers, in the configured order
 * @param remoteClients whether the client ports listen at the listed hosts; otherwise they listen on loopback
 */
public record EnsembleSettings(List<Peer> peers, boolean remoteClients) {

    private static final Pattern PEER =
            Pattern.compile("([^@\\s]+)@(\\[[0-9a-fA-F:.]+]|[^:@\\s\\[\\]]+)(?::(\\d+):(\\d+):(\\d+))?");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");
    private static final int CLIENT_PORT = 2181;
    private static final int PEER_PORT = 2888;
    private static final int ELECTION_PORT = 3888;

    /**
     * Describes one server of the ensemble.
     *
     * @param number the server id in ZooKeeper, starting at 1
     * @param nodeId the id of the node that hosts the peer
     * @param host the host name or address at which the peer listens
     * @param clientPort the port for clients
     * @param peerPort the port to which followers connect
     * @param electionPort the port for ZooKeeper's own leader election
     */
    public record Peer(int number, String nodeId, String host, int clientPort, int peerPort, int electionPort) {

        /** Returns the value of this peer's {@code server.N} property in ZooKeeper's configuration. */
        String serverProperty() {
            return host + ":" + peerPort + ":" + electionPort + ":participant";
        }
    }

    public EnsembleSettings {
        peers = List.copyOf(peers);
    }

    /**
     * Parses the value of {@code ha.zookeeper.embedded.ensemble}.
     *
     * @param texts each {@code nodeId@host} or {@code nodeId@host:clientPort:peerPort:electionPort}
     * @throws IllegalArgumentException if an entry is malformed or duplicated, or the list has no peers or exactly two
     */
    public static EnsembleSettings parse(List<String> texts, boolean remoteClients) {
        if (texts.isEmpty()) {
            throw new IllegalArgumentException(
                    "ha.zookeeper.embedded.ensemble is empty. List the nodes as nodeId@host, or remove the property");
        }
        List<Peer> peers = new ArrayList<>();
        Set<String> nodeIds = new HashSet<>();
        Set<String> addresses = new HashSet<>();
        for (String text : texts) {
            Peer peer = parse(text.strip(), peers.size() + 1);
            if (!nodeIds.add(peer.nodeId())) {
                throw malformed(text, "the node '" + peer.nodeId() + "' is listed twice");
            }
            for (int port : new int[] {peer.clientPort(), peer.peerPort(), peer.electionPort()}) {
                if (!addresses.add(peer.host() + ":" + port)) {
                    throw malformed(text, peer.host() + ":" + port + " is used twice");
                }
            }
            peers.add(peer);
        }
        if (peers.size() == 2) {
            throw new IllegalArgumentException(
                    "ha.zookeeper.embedded.ensemble has two peers, so the loss of either one would"
                            + " leave the cluster without a master. List a third peer, on any machine, or only one.");
        }
        return new EnsembleSettings(peers, remoteClients);
    }

    private static Peer parse(String text, int number) {
        Matcher matcher = PEER.matcher(text);
        if (!matcher.matches()) {
            throw malformed(text, "it must be nodeId@host or nodeId@host:clientPort:peerPort:electionPort");
        }
        return new Peer(
                number,
                matcher.group(1),
                matcher.group(2),
                port(text, matcher.group(3), CLIENT_PORT),
                port(text, matcher.group(4), PEER_PORT),
                port(text, matcher.group(5), ELECTION_PORT));
    }

    private static int port(String text, @Nullable String digits, int defaultPort) {
        if (digits == null) {
            return defaultPort;
        }
        int port = digits.length() > 5 ? -1 : Integer.parseInt(digits);
        if (port < 1 || port > 65535) {
            throw malformed(text, digits + " is not a valid port");
        }
        return port;
    }

    private static IllegalArgumentException malformed(String text, String problem) {
        return new IllegalArgumentException("ha.zookeeper.embedded.ensemble has the invalid entry '" + text + "': "
                + problem + ". Example: n1@10.0.0.1:2181:2888:3888");
    }

    /** Returns the peer that the node hosts, or an empty value if the node is only a client. */
    public Optional<Peer> peerOf(String nodeId) {
        return peers.stream().filter(peer -> peer.nodeId().equals(nodeId)).findFirst();
    }

    /** Returns {@code host:port} of the peer's client port. */
    public String clientAddress(Peer peer) {
        return (listensAtHost(peer) ? peer.host() : "127.0.0.1") + ":" + peer.clientPort();
    }

    private boolean listensAtHost(Peer peer) {
        return remoteClients || LOOPBACK.matcher(peer.host()).matches();
    }

    /**
     * Returns the client ports that the node can reach.
     *
     * @throws IllegalArgumentException if the node can reach none
     */
    public String connectString(String nodeId) {
        String reachable = peers.stream()
                .filter(peer -> listensAtHost(peer) || peer.nodeId().equals(nodeId))
                .map(this::clientAddress)
                .collect(Collectors.joining(","));
        if (reachable.isEmpty()) {
            throw new IllegalArgumentException(
                    "Node '" + nodeId + "' is not listed in ha.zookeeper.embedded.ensemble, and the"
                            + " listed nodes accept ZooKeeper clients on loopback only. Set ha.node.id to one of "
                            + peers.stream().map(Peer::nodeId).toList()
                            + ", or set ha.zookeeper.embedded.remote-clients=true on all nodes");
        }
        return reachable;
    }

    /** Returns all peers as they are listed, with their client ports, including peers that this node cannot reach. */
    public String servers() {
        return peers.stream().map(peer -> peer.host() + ":" + peer.clientPort()).collect(Collectors.joining(","));
    }
}

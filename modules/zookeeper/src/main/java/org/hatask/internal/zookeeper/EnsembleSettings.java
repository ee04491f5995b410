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
 * The peers of an ensemble of which each node hosts one. The list is the same on every node and in the same order: a peer's
 * number is its place in it.
 *
 * @param peers in order
 * @param remoteClients whether the client ports listen at the listed hosts. Otherwise they listen on loopback
 */
public record EnsembleSettings(List<Peer> peers, boolean remoteClients) {

    private static final Pattern PEER =
            Pattern.compile("([^@\\s]+)@(\\[[0-9a-fA-F:.]+]|[^:@\\s\\[\\]]+)(?::(\\d+):(\\d+):(\\d+))?");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");
    private static final int CLIENT_PORT = 2181;
    private static final int PEER_PORT = 2888;
    private static final int ELECTION_PORT = 3888;

    /**
     * @param number its id in ZooKeeper, from 1
     * @param nodeId the node that hosts it
     * @param host where it listens
     * @param clientPort for clients
     * @param peerPort for followers
     * @param electionPort for the quorum's own election
     */
    public record Peer(int number, String nodeId, String host, int clientPort, int peerPort, int electionPort) {

        String line() {
            return host + ":" + peerPort + ":" + electionPort + ":participant";
        }
    }

    public EnsembleSettings {
        peers = List.copyOf(peers);
    }

    /**
     * @param texts each {@code nodeId@host} or {@code nodeId@host:clientPort:peerPort:electionPort}
     * @throws IllegalArgumentException saying what is wrong with which of them
     */
    public static EnsembleSettings parse(List<String> texts, boolean remoteClients) {
        if (texts.isEmpty()) {
            throw new IllegalArgumentException("ha.zookeeper.embedded.ensemble is empty");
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
                    "ha.zookeeper.embedded.ensemble has two peers, of which the death of either would"
                            + " leave the cluster without a master: list a third one, on any machine, or only one");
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

    private static int port(String text, @Nullable String digits, int otherwise) {
        if (digits == null) {
            return otherwise;
        }
        int port = digits.length() > 5 ? -1 : Integer.parseInt(digits);
        if (port < 1 || port > 65535) {
            throw malformed(text, digits + " is no port");
        }
        return port;
    }

    private static IllegalArgumentException malformed(String text, String why) {
        return new IllegalArgumentException(
                "ha.zookeeper.embedded.ensemble has '" + text + "': " + why + "; example: n1@10.0.0.1:2181:2888:3888");
    }

    /** The peer that this node hosts; empty when it is a client only. */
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

    /** Returns all peers as they are listed, with their client ports. */
    public String servers() {
        return peers.stream().map(peer -> peer.host() + ":" + peer.clientPort()).collect(Collectors.joining(","));
    }
}

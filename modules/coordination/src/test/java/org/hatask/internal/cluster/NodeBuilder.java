package org.hatask.internal.cluster;

import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Builds {@link Node} records for tests. By default a node is up, listens at {@code http://<id>}, and may lead and execute tasks. */
public final class NodeBuilder {

    private final String id;
    private final String incarnation;
    private @Nullable URI uri;
    private boolean masterEligible = true;
    private boolean acceptsTasks = true;
    private NodeLinks links = NodeLinks.BOTH;
    private int weight = 1;
    private @Nullable String zone;
    private @Nullable String version;
    private Instant startedAt = Instant.EPOCH;

    private NodeBuilder(String id, String incarnation) {
        this.id = id;
        this.incarnation = incarnation;
    }

    public static NodeBuilder aNode(String id, String incarnation) {
        return new NodeBuilder(id, incarnation);
    }

    public NodeBuilder at(String address) {
        return at(URI.create(address));
    }

    public NodeBuilder at(URI address) {
        uri = address;
        return this;
    }

    public NodeBuilder masterEligible(boolean value) {
        masterEligible = value;
        return this;
    }

    public NodeBuilder acceptsTasks(boolean value) {
        acceptsTasks = value;
        return this;
    }

    public NodeBuilder links(NodeLinks value) {
        links = value;
        return this;
    }

    public NodeBuilder weight(int value) {
        weight = value;
        return this;
    }

    public NodeBuilder zone(@Nullable String value) {
        zone = value;
        return this;
    }

    public NodeBuilder version(@Nullable String value) {
        version = value;
        return this;
    }

    public NodeBuilder startedAt(Instant value) {
        startedAt = value;
        return this;
    }

    public Node build() {
        URI address = uri != null ? uri : URI.create("http://" + id);
        return new Node(
                id,
                incarnation,
                address,
                NodeState.UP,
                masterEligible,
                acceptsTasks,
                weight,
                zone,
                startedAt,
                null,
                Map.of(),
                version,
                links,
                null,
                null,
                Set.of(),
                MissingLabels.NONE,
                List.of(),
                NodeComponents.NONE,
                false,
                false,
                NodeMarks.NONE,
                WorkReport.NONE,
                Map.of());
    }
}

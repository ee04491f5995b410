package org.hatask.internal.coordination.store;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.hatask.Timing;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Reads and writes the content of the coordination store's records (see {@link StorePaths}) as JSON with ISO-8601 instants. Unknown fields
 * are ignored, so that different versions of HA Task can run together. Any client may have written a record, so invalid content gives an
 * empty result and never an exception.
 */
public final class RecordCodec {

    /** The size limit of a record. Nodes never write larger records. */
    public static final int MAX_BYTES = 512 * 1024;

    /** Nodes ignore a member with a longer address. */
    public static final int MAX_ADDRESS_LENGTH = 512;

    private static final String SOCKET_FIELD = "socket";
    private static final int MAX_DEPTH = 16;
    private static final int MAX_TEXT = 4096;

    /** The format of node ids and incarnations, which appear in paths, link messages and logs. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._:-]{1,128}");

    private static final Pattern CONTEXT_PATH = Pattern.compile("(/[A-Za-z0-9._~%-]*)*");

    private static final Instant MAX_INSTANT = Instant.parse("9999-01-01T00:00:00Z");
    private static final Duration LONGEST_GAP = Duration.ofDays(36_500);

    private static final ObjectMapper JSON = JsonMapper.builder(JsonFactory.builderWithJackson2Defaults()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(MAX_DEPTH)
                            .build())
                    .build())
            .configureForJackson2()
            .addModule(new SimpleModule().addAbstractTypeMapping(Timing.class, TimingValue.class))
            .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS, DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .changeDefaultPropertyInclusion(
                    any -> JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
            .withConfigOverride(
                    MissingLabels.class,
                    type -> type.setInclude(
                            JsonInclude.Value.construct(JsonInclude.Include.NON_EMPTY, JsonInclude.Include.ALWAYS)))
            .build();

    private RecordCodec() {}

    /**
     * The content of {@code /lease}, which the master rewrites with each heartbeat. The next master reads how the mastership ended.
     *
     * @param nodeId the current or last master
     * @param incarnation the master's incarnation
     * @param epoch the master's epoch
     * @param state whether the master has released the mastership
     * @param cause why the mastership was released, or null
     * @param candidate the path of the master's candidate record below {@code /election}, or null if there is none
     */
    public record LeaseRecord(
            String nodeId,
            String incarnation,
            long epoch,
            LeaseState state,
            @Nullable String cause,
            @Nullable String candidate) {}

    public enum LeaseState {
        HELD,
        RELEASED
    }

    /**
     * The content of {@code /epoch}. The authoritative epoch is the version of that record.
     *
     * @param epoch a copy of the epoch for human readers
     * @param nodeId the node that wrote the record
     */
    public record EpochRecord(long epoch, String nodeId) {}

    public static byte[] write(Object value) {
        return JSON.writeValueAsBytes(value);
    }

    /** Returns the content of a member record: the node, and the identity of its listening socket if there is one. */
    public static byte[] writeMember(Node node, @Nullable String socket) {
        ObjectNode record = JSON.valueToTree(node);
        return write(socket == null ? record : record.put(SOCKET_FIELD, socket));
    }

    /** Returns the socket in a member record, or null. */
    public static @Nullable String readSocket(byte[] json) {
        return tree(json)
                .map(record -> record.path(SOCKET_FIELD).stringValue(null))
                .orElse(null);
    }

    // Jackson sets absent components to null, regardless of their nullness annotation.

    @SuppressWarnings("ConstantValue")
    public static Optional<Node> readNode(byte @Nullable [] json) {
        return tree(json)
                .filter(ObjectNode.class::isInstance)
                .map(record -> withoutInvalidTasks((ObjectNode) record))
                .map(RecordCodec::withoutInvalidLimits)
                .flatMap(record -> convert(record, Node.class))
                .filter(node -> isValidName(node.id())
                        && isValidName(node.incarnation())
                        && node.uri() != null
                        && isValidAddress(node.uri(), "http", "https")
                        && (node.linkUri() == null || isValidLinkAddress(node.linkUri()))
                        && node.state() != null
                        && node.weight() >= 1
                        && node.weight() <= Node.MAX_WEIGHT
                        && Labels.areValid(node.labels())
                        && node.missingLabels().hasValidLabels()
                        && isValidInstant(node.startedAt()));
    }

    /** Returns whether the member record belongs to the given incarnation. */
    public static boolean isMemberRecordOf(StoreRecord member, String incarnation) {
        return readNode(member.value())
                .filter(node -> node.incarnation().equals(incarnation))
                .isPresent();
    }

    @SuppressWarnings("ConstantValue")
    public static Optional<Master> readMaster(byte @Nullable [] json) {
        return read(json, Master.class)
                .filter(master -> isValidName(master.nodeId())
                        && isValidName(master.incarnation())
                        && master.epoch() > 0
                        && master.epoch() <= Integer.MAX_VALUE
                        && isValidInstant(master.since())
                        && master.cause() != null);
    }

    @SuppressWarnings("ConstantValue")
    public static Optional<LeaseRecord> readLease(byte @Nullable [] json) {
        return read(json, LeaseRecord.class)
                .filter(lease ->
                        isValidName(lease.nodeId()) && isValidName(lease.incarnation()) && lease.state() != null);
    }

    /**
     * Reads the operator commands. The caller must set the version from the record. An empty record contains no commands, and an invalid
     * record gives an empty result.
     */
    @SuppressWarnings("ConstantValue")
    public static Optional<OperatorCommands> readCommands(byte @Nullable [] json) {
        if (json == null || json.length == 0) {
            return Optional.of(OperatorCommands.NONE);
        }
        return read(json, OperatorCommands.class)
                .filter(commands -> commands.actions().stream()
                                .allMatch(action -> action.id() != null
                                        && action.kind() != null
                                        && action.node() != null
                                        && action.by() != null
                                        && isValidInstant(action.at())
                                        && action.result() != null)
                        && (commands.appointment() == null
                                || (commands.appointment().by() != null
                                        && isValidInstant(commands.appointment().at())))
                        && commands.drained().values().stream()
                                .allMatch(drain -> drain.by() != null && isValidInstant(drain.at())));
    }

    /** Reads the history and skips invalid entries, because a damaged history must not stop the election. */
    @SuppressWarnings("ConstantValue")
    public static List<MasterChange> readHistory(byte @Nullable [] json) {
        return read(json, MasterChange[].class).stream()
                .flatMap(Arrays::stream)
                .filter(Objects::nonNull)
                .filter(change -> isValidName(change.nodeId())
                        && isValidName(change.incarnation())
                        && isValidInstant(change.since())
                        && change.cause() != null
                        && (change.gap() == null || change.gap().abs().compareTo(LONGEST_GAP) < 0))
                .toList();
    }

    /** Returns whether the text is a valid node id or incarnation. */
    public static boolean isValidName(@Nullable String text) {
        return text != null && NAME.matcher(text).matches();
    }

    /** Returns whether the instant is in a range that cannot overflow in calculations. */
    private static boolean isValidInstant(@Nullable Instant instant) {
        return instant != null && !instant.isBefore(Instant.EPOCH) && instant.isBefore(MAX_INSTANT);
    }

    private static boolean isValidLinkAddress(URI uri) {
        return isValidAddress(uri, "tls") && uri.getPort() > 0;
    }

    /** Returns whether the URI is a plain address. With a query, a forged record could lead an operator to an arbitrary page. */
    private static boolean isValidAddress(URI uri, String... schemes) {
        return Arrays.asList(schemes).contains(uri.getScheme())
                && uri.getHost() != null
                && uri.getPort() <= 65535
                && uri.getPort() != 0
                && uri.getRawUserInfo() == null
                && uri.getRawQuery() == null
                && uri.getRawFragment() == null
                && uri.toString().length() <= MAX_ADDRESS_LENGTH
                && CONTEXT_PATH.matcher(uri.getRawPath()).matches();
    }

    /** Removes an invalid or oversized task list. The node stays usable, because callers do not depend on the list. */
    private static ObjectNode withoutInvalidTasks(ObjectNode node) {
        JsonNode tasks = node.path("tasks");
        boolean readable = tasks.isObject() && NodeTasks.fitsInRecord(tasks.propertyNames());
        for (JsonNode hash : tasks) {
            readable &= hash.isIntegralNumber() && hash.canConvertToInt();
        }
        if (!readable) {
            node.remove("tasks");
        }
        return node;
    }

    /** Removes the invalid limits. The node stays usable, and its other limits still apply. */
    private static ObjectNode withoutInvalidLimits(ObjectNode node) {
        ArrayNode valid = node.arrayNode();
        for (JsonNode limit : node.path("limits")) {
            convert(limit, TaskLimit.class).ifPresent(readable -> valid.add(limit));
        }
        return node.set("limits", valid);
    }

    /** Reads a record of any type without validation. Components of the result may be null. */
    public static <T> Optional<T> read(byte @Nullable [] json, Class<T> type) {
        return tree(json).flatMap(record -> convert(record, type));
    }

    /** Parses a record and removes control characters from all texts, so that the texts are safe to log. */
    private static Optional<JsonNode> tree(byte @Nullable [] json) {
        if (json == null || json.length == 0 || json.length > MAX_BYTES) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(JSON.readTree(json)).map(RecordCodec::cleaned);
        } catch (RuntimeException e) {
            return Optional.empty();
        }
    }

    private static JsonNode cleaned(JsonNode node) {
        if (node.isString()) {
            return StringNode.valueOf(OneLine.of(node.stringValue(null), MAX_TEXT));
        } else if (node instanceof ArrayNode array) {
            ArrayNode clean = array.arrayNode(array.size());
            array.forEach(element -> clean.add(cleaned(element)));
            return clean;
        } else if (node instanceof ObjectNode object) {
            ObjectNode clean = object.objectNode();
            object.properties()
                    .forEach(field -> clean.set(OneLine.of(field.getKey(), MAX_TEXT), cleaned(field.getValue())));
            return clean;
        }
        return node;
    }

    private static <T> Optional<T> convert(JsonNode json, Class<T> type) {
        try {
            return Optional.ofNullable(JSON.convertValue(json, type));
        } catch (RuntimeException e) {
            return Optional.empty();
        }
    }
}

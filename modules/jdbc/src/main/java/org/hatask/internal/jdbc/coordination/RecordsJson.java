package org.hatask.internal.jdbc.coordination;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.hatask.internal.coordination.store.StoreContents;
import org.hatask.internal.coordination.store.StoreRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts the coordination records of a cluster to and from JSON. {@link JdbcCoordinationStore} keeps all of them as
 * one text in one table row. The fields of a newer version are ignored, and the next write drops them.
 */
final class RecordsJson {

    private static final Logger log = LoggerFactory.getLogger(RecordsJson.class);

    /** Accepts the same nesting as a node with Jackson 2. */
    private static final JsonFactory FACTORY = JsonFactory.builderWithJackson2Defaults()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(1000).build())
            .build();

    private static final ObjectMapper JSON = JsonMapper.builder(FACTORY)
            .configureForJackson2()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** The JSON form of one record. The component names are the stored keys. */
    private record StoredRecord(String path, String value, int version, long owner, long revision, long changedAt) {}

    private RecordsJson() {}

    /** Returns the JSON text. All record values that HA Task writes are UTF-8 text. */
    static String write(StoreContents contents) {
        List<StoredRecord> rows = contents.records().values().stream()
                .map(entry -> new StoredRecord(
                        entry.path(),
                        new String(entry.value(), StandardCharsets.UTF_8),
                        entry.version(),
                        entry.owner(),
                        entry.revision(),
                        entry.changedAt().toEpochMilli()))
                .toList();
        // ASCII can be stored in every encoding.
        return JSON.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII).writeValueAsString(rows);
    }

    /** Parses the JSON text. Corrupt text is treated as empty, and the nodes then recreate their records. */
    static StoreContents read(long revision, String text) {
        TreeMap<String, StoreRecord> records = new TreeMap<>();
        try {
            for (StoredRecord row : JSON.readValue(text, StoredRecord[].class)) {
                records.put(
                        row.path(),
                        new StoreRecord(
                                row.path(),
                                row.value().getBytes(StandardCharsets.UTF_8),
                                row.version(),
                                row.owner(),
                                row.revision(),
                                Instant.ofEpochMilli(row.changedAt())));
            }
        } catch (RuntimeException e) {
            log.warn(
                    "The coordination records in the database are corrupt. They are treated as empty, and the "
                            + "nodes recreate them. The master may change, and operator commands such as drain may need to "
                            + "be repeated",
                    e);
            records.clear();
        }
        return new StoreContents(revision, records);
    }
}
